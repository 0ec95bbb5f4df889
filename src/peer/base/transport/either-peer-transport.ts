import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import { isNearby } from './nearby.ts';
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
/** Free TCP ports to try until the UDP port of the same number is free too. */
const PORT_TRIES = 10;

/**
 * Connects over TCP or uTP, whichever the peer accepts, and listens on both. Between peers on the same LAN, TCP is faster. On the internet, uTP
 * leaves more room for other traffic.
 */
export class EitherPeerTransport implements PeerTransport {
  readonly #transports: Readonly<Record<TransportName, PeerTransport>>;
  readonly #worked = new RecentMap<string, TransportName>(MAX_REMEMBERED);
  readonly #admitted = new RecentMap<string, true>(MAX_REMEMBERED);

  constructor(transports: Readonly<Record<TransportName, PeerTransport>>) {
    this.#transports = transports;
  }

  async connect(endpoint: PeerEndpoint, options: ConnectOptions = {}): Promise<PeerLink> {
    const name = formatEndpoint(endpoint);
    const likely = this.#worked.get(name) ?? (isNearby(endpoint.host) ? 'tcp' : 'utp');
    const winner = new AbortController();
    const signal = options.signal ? AbortSignal.any([options.signal, winner.signal]) : winner.signal;
    const attempt = async (transport: TransportName) => {
      const link = await this.#transports[transport].connect(endpoint, { ...options, signal });
      // Both may succeed at the same time.
      if (winner.signal.aborted) link.close();
      else this.#worked.set(name, transport);
      winner.abort();
      return link;
    };
    const first = attempt(likely);
    const second = async () => {
      const headStartMs = this.#admitted.has(name) ? ADMITTED_HEAD_START_MS : HEAD_START_MS;
      await Promise.race([first, delay(headStartMs, undefined, { signal })]).catch(() => {});
      // After a stall, the timer fires before the event loop learns that the first attempt has succeeded.
      await nextTurn();
      signal.throwIfAborted();
      return await attempt(likely === 'tcp' ? 'utp' : 'tcp');
    };
    try {
      return await Promise.any([first, second()]);
    } catch (cause) {
      const errors = (cause as AggregateError).errors.filter((error) => error instanceof PeerTransportError);
      // That a peer refused is better to know than that it did not answer.
      throw errors.find(({ code }) => code !== 'TIMED_OUT') ?? errors[0];
    }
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
}
