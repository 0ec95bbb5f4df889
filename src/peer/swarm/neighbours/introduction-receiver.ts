import { type Introduction, MAX_NAMED_PEERS } from '../../../bittorrent/introductions.ts';
import { withoutZone } from '../../../net/address.ts';
import { mayTellOf } from '../../base/named-by-strangers.ts';
import type { KnownPeer } from '../connecting/candidates.ts';

export const PEER_IS_FULL = 'the peer has enough neighbours';
/** Each address costs a third party a datagram and an attempt to connect, so a peer may name only this many. */
export const INTRODUCED_BURST = 2 * MAX_NAMED_PEERS;
/** After that, it may name one in each such time. */
export const INTRODUCED_EVERY_MS = 2_000;

/** Decides which addresses to accept from the introductions of one peer. Does no I/O; the caller passes the time. */
export class IntroductionReceiver {
  readonly #sender: string;
  /** When the whole burst is available again. */
  #restedAtMs = Number.NEGATIVE_INFINITY;

  /** @param sender the peer's address on this connection */
  constructor(sender: string) {
    this.#sender = sender;
  }

  /** Returns the peers to open the firewall for, and to add to the candidates. */
  receive(nowMs: number, { type, peers }: Introduction): KnownPeer[] {
    if (type !== 'dial' && type !== 'expect') return [];
    const sender = withoutZone(this.#sender);
    // A link-local address is on the link of the sender.
    const zone = this.#sender.slice(sender.length);
    return peers
      .filter((peer) => mayTellOf(peer, sender) && this.#take(nowMs))
      .map(({ host, port }) => ({
        host: host.startsWith('fe80:') ? host + zone : host,
        port,
        isFromPeer: true,
        isWaiting: true,
        isPreferred: true,
        isDialing: type === 'expect',
      }));
  }

  #take(nowMs: number): boolean {
    const restedAtMs = Math.max(nowMs, this.#restedAtMs) + INTRODUCED_EVERY_MS;
    if (restedAtMs > nowMs + INTRODUCED_BURST * INTRODUCED_EVERY_MS) return false;
    this.#restedAtMs = restedAtMs;
    return true;
  }
}
