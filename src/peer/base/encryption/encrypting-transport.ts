import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { sourceNetwork } from '../../../net/source-network.ts';
import { Quota } from '../../../runtime/quota.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type {
  ConnectOptions,
  PeerLink,
  PeerListener,
  PeerTransport,
  TransportName,
} from '../transport/peer-transport.ts';
import { initiate, respond } from './mse-handshake.ts';
import { NegotiatedLink, type Opening } from './negotiated-link.ts';

/**
 * `allow`: our connections begin without encryption, and with it if the peer refuses that. `require`: everything is
 * encrypted, and peers that do not encrypt are refused.
 */
export type EncryptionMode = 'allow' | 'require';

type Beginning = 'plain' | 'encrypted';

/** Peers for which we remember how connections must begin. */
const MAX_REMEMBERED = 1_000;
/**
 * Key exchanges with peers that connect to us. Each takes about half a millisecond of the main thread, and strangers
 * need not do the same work. A peer that is refused tries again. A source is an IPv4 address or IPv6 /64, and many
 * peers may be behind one router.
 */
const EXCHANGES = { total: 500, perSource: 125, periodMs: 5_000 };

export interface EncryptingTransportOptions {
  readonly mode: EncryptionMode;
  /** Returns the info-hash of a content that we share, given its `hiddenInfoHash`. */
  readonly findInfoHash: (hidden: Uint8Array) => Uint8Array | undefined;
}

/** Adds encrypted connections (MSE) to any transport. `connect` needs the info-hash. */
export class EncryptingTransport implements PeerTransport {
  readonly #inner: PeerTransport;
  readonly #options: EncryptingTransportOptions;
  readonly #scope: Scope;
  readonly #exchanges: Quota;
  /** By endpoint. */
  readonly #beginnings = new RecentMap<string, Beginning>(MAX_REMEMBERED);

  constructor(inner: PeerTransport, options: EncryptingTransportOptions, scope: Scope) {
    this.#scope = scope;
    this.#exchanges = new Quota(EXCHANGES, scope.clock);
    this.#inner = inner;
    this.#options = options;
  }

  async connect(endpoint: PeerEndpoint, options: ConnectOptions = {}): Promise<PeerLink> {
    const { infoHash } = options;
    if (!infoHash) throw new TypeError('an encrypted connection needs the info-hash of the content');
    const requiresRc4 = this.#options.mode === 'require';
    const name = formatEndpoint(endpoint);
    const encrypted = async (): Promise<Opening> => ({
      link: await this.#inner.connect(endpoint, options),
      negotiate: (firstBytes) => initiate({ infoHash, requiresRc4, firstBytes, random: this.#scope.random.bytes }),
    });
    if (requiresRc4) return new NegotiatedLink(await encrypted());
    // If this attempt fails, the next one tries both kinds again.
    const known = this.#beginnings.get(name);
    this.#beginnings.delete(name);
    if (known === 'encrypted') {
      const opening = await encrypted();
      // A peer that selects plaintext has probably refused for another reason, such as a check of its files.
      const agreed = (isEncrypted: boolean) => isEncrypted && this.#beginnings.set(name, 'encrypted');
      return new NegotiatedLink({ ...opening, agreed });
    }
    const link = await this.#inner.connect(endpoint, options);
    const replied = () => this.#beginnings.set(name, 'plain');
    // A peer that is connected to us already refuses without a word too, and a key exchange would not change that.
    if (known === 'plain') return new NegotiatedLink({ link, replied });
    const again = () => {
      this.#beginnings.set(name, 'encrypted');
      return encrypted();
    };
    return new NegotiatedLink({ link, replied, again });
  }

  avoid(endpoint: PeerEndpoint, transport: TransportName | undefined): void {
    this.#inner.avoid?.(endpoint, transport);
  }

  listen(host: string, port: number, onLink: (link: PeerLink) => void): Promise<PeerListener> {
    const { mode, findInfoHash } = this.#options;
    return this.#inner.listen(host, port, (link) => {
      const options = {
        requiresRc4: mode === 'require',
        findInfoHash,
        mayExchangeKeys: () => this.#exchanges.take(sourceNetwork(link.remote.host)),
        random: this.#scope.random.bytes,
      };
      onLink(new NegotiatedLink({ link, negotiate: () => respond(options) }));
    });
  }
}
