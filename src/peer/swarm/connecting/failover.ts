import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { PeerLink, PeerTransport } from '../../base/transport/peer-transport.ts';
import type { Liveness } from '../session/liveness.ts';
import type { EndCause } from '../session/session-ends.ts';
import type { Candidates } from './candidates.ts';

/** See `mayRestart`. */
export const RESTART_TICKS = 10;
/** A link that stalls before this age has hardly worked. */
const YOUNG_TICKS = 10;
export const NO_DATA = 'the peer answered, but no data came';

/** Prepares other ways to the peer of a failing connection. Whoever dials the candidates then takes them. */
export class Failover {
  readonly #candidates: Candidates;
  readonly #transport: Pick<PeerTransport, 'avoid'> | undefined;

  constructor(candidates: Candidates, transport: Pick<PeerTransport, 'avoid'> | undefined) {
    this.#candidates = candidates;
    this.#transport = transport;
  }

  /** The link delivers nothing. @param endpoint on which its peer listens */
  stalled(nowMs: number, link: PeerLink, endpoint: PeerEndpoint, { ageTicks }: Liveness): void {
    this.#transport?.avoid?.(endpoint, link.transport);
    const reached = this.#candidates.retryAlternatives(nowMs, endpoint);
    if (ageTicks >= YOUNG_TICKS) return;
    // The transport is the likely cause. At another address of the peer, it would connect and keep the other one out.
    for (const other of reached) if (other.port === endpoint.port) this.#transport?.avoid?.(other, link.transport);
  }

  /** The link has closed. */
  ended(link: PeerLink, endpoint: PeerEndpoint, reason: string, cause: EndCause): void {
    if (cause !== 'us') this.#candidates.lastFailure = { endpoint, reason };
    if (cause === 'silence') this.#transport?.avoid?.(endpoint, link.transport);
  }

  /**
   * Returns whether to close a quiet link before another one works, because other clients refuse a second connection.
   * The peer may only be slow, so this is true once for each address.
   */
  mayRestart(link: PeerLink, { quietTicks }: Liveness): boolean {
    return quietTicks >= RESTART_TICKS && !link.incoming && this.#candidates.takeRestart(link.remote);
  }
}
