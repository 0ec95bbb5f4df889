import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { addressKind } from '../../../net/address-kind.ts';
import { isOnLink } from '../../../net/nearby.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import { type Scope, ScopeClosedError } from '../../../runtime/scope.ts';
import { afterInput } from '../after-input.ts';
import {
  type ConnectOptions,
  type PeerLink,
  type PeerListener,
  type PeerTransport,
  PeerTransportError,
  type TransportName,
} from './peer-transport.ts';

/** How long to wait for the more likely transport before trying the other one too. */
const HEAD_START_MS = 1_000;
/** The same for a neighbour whose firewall may admit only uTP. An open one accepts TCP well within this time. */
const ADMITTED_HEAD_START_MS = 100;
/** Peers for which we remember the transport that worked. */
const MAX_REMEMBERED = 1_000;
/** How long a transport that won as the second comes first. The other may only have lost a packet on a busy link. */
export const REMEMBER_MS = 60_000;
/** How long a transport that delivered nothing comes second. */
export const AVOID_MS = 5 * 60_000;
/** One for all races, because creating an error takes a stack trace. */
const DECIDED = new ScopeClosedError();
const OTHER = { tcp: 'utp', utp: 'tcp' } as const;
/** Free TCP ports to try until the UDP port of the same number is free too. */
const PORT_TRIES = 10;

/** The transport to try first. */
interface Preference {
  readonly transport: TransportName;
  readonly untilMs: number;
}

/**
 * Connects over TCP or uTP, whichever the peer accepts, and listens on both. Between peers on the same LAN, TCP is
 * faster. On the internet, uTP leaves more room for other traffic.
 */
export class EitherPeerTransport implements PeerTransport {
  readonly #transports: Readonly<Record<TransportName, PeerTransport>>;
  readonly #worked = new RecentMap<string, Preference>(MAX_REMEMBERED);
  readonly #admitted = new RecentMap<string, true>(MAX_REMEMBERED);
  readonly #detours = new RecentMap<string, Preference>(MAX_REMEMBERED);
  readonly #scope: Scope;

  constructor(transports: Readonly<Record<TransportName, PeerTransport>>, scope: Scope) {
    this.#transports = transports;
    this.#scope = scope;
  }

  async connect(endpoint: PeerEndpoint, options: ConnectOptions = {}): Promise<PeerLink> {
    const name = formatEndpoint(endpoint);
    const detour = this.#current(this.#detours.get(name));
    const likely = detour ?? this.#current(this.#worked.get(name)) ?? this.#guess(endpoint);
    const race = this.#scope.child();
    const signal = options.signal ? AbortSignal.any([options.signal, race.signal]) : race.signal;
    const attempt = async (transport: TransportName) => {
      const link = await this.#transports[transport].connect(endpoint, { ...options, signal });
      // Both may succeed at the same time.
      if (race.isClosed) link.close();
      else if (!detour && transport !== likely) this.#worked.set(name, this.#prefer(transport, REMEMBER_MS));
      void race.close(DECIDED);
      return link;
    };
    const first = attempt(likely);
    const second = async () => {
      const headStartMs = this.#admitted.has(name) && !detour ? ADMITTED_HEAD_START_MS : HEAD_START_MS;
      await Promise.race([Promise.allSettled([first]), race.sleep(headStartMs, signal)]);
      // After a stall, the timer fires before the event loop learns that the first attempt has succeeded.
      await afterInput(race.clock);
      signal.throwIfAborted();
      return await attempt(OTHER[likely]);
    };
    try {
      return await Promise.any([first, second()]);
    } catch (cause) {
      const { errors } = cause as AggregateError;
      // That a peer refused is better to know than that it did not answer.
      throw errors.find((error) => error instanceof PeerTransportError && error.code !== 'TIMED_OUT') ?? errors[0];
    } finally {
      void race.close(DECIDED);
    }
  }

  avoid(endpoint: PeerEndpoint, transport: TransportName | undefined): void {
    if (!transport) return;
    this.#detours.set(formatEndpoint(endpoint), this.#prefer(OTHER[transport], AVOID_MS));
  }

  admit(endpoint: PeerEndpoint): void {
    this.#transports.utp.admit?.(endpoint);
    this.#admitted.set(formatEndpoint(endpoint), true);
  }

  onAdmitted(listener: (by: PeerEndpoint) => void): void {
    this.#transports.utp.onAdmitted?.(listener);
  }

  async listen(host: string, wanted: number, onLink: (link: PeerLink) => void): Promise<PeerListener> {
    for (let tries = 1; ; tries++) {
      const tcp = await this.#transports.tcp.listen(host, wanted, onLink);
      try {
        const utp = await this.#transports.utp.listen(host, tcp.port, onLink);
        return {
          host: tcp.host,
          port: tcp.port,
          close: async () => {
            await Promise.all([tcp.close(), utp.close()]);
          },
        };
      } catch (error) {
        await tcp.close();
        const isTaken = (error as PeerTransportError).code === 'ADDRESS_IN_USE';
        if (!isTaken || wanted !== 0 || tries === PORT_TRIES) throw error;
      }
    }
  }

  /** No round trip is known before the first connection. So uTP comes first unless the peer may be at our site. */
  #guess(endpoint: PeerEndpoint): TransportName {
    const { host } = endpoint;
    const isNeighbour = this.#admitted.has(formatEndpoint(endpoint)) || isOnLink(host, this.#scope.clock);
    return isNeighbour || addressKind(host) === 'private' ? 'tcp' : 'utp';
  }

  #prefer(transport: TransportName, forMs: number): Preference {
    return { transport, untilMs: this.#scope.clock.now() + forMs };
  }

  #current(preference: Preference | undefined): TransportName | undefined {
    return preference && this.#scope.clock.now() < preference.untilMs ? preference.transport : undefined;
  }
}
