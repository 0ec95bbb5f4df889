import type { PeerAddress } from '../../../bittorrent/compact-peers.ts';
import { formatEndpoint } from '../../../bittorrent/magnet.ts';
import {
  type ExchangedPeer,
  MAX_EXCHANGED_PEERS,
  PEER_EXCHANGE_SECONDS,
  type PeerExchange,
} from '../../../bittorrent/peer-exchange.ts';

/** Peers that we have announced to one peer and not withdrawn. At this limit, no new ones are announced to it. */
export const MAX_TOLD_PEERS = 1_000;

/**
 * Decides what to tell one peer about our other peers (BEP 11): those that connected or disconnected since the last message, at
 * most 50 of each, at most once a minute. A peer that did both in between is never mentioned. What does not fit goes into the
 * next message.
 *
 * Does no I/O; the caller passes the time.
 */
export class PexSender {
  readonly #told = new Map<string, PeerAddress>();
  #nextMs = Number.NEGATIVE_INFINITY;

  /**
   * Returns the message that is due, or undefined if it is too early or nothing changed. The caller must send it, as later
   * messages build on it.
   * @param connected all connected peers, at addresses where others can reach them
   * @param receiver the peer that gets the message, which never lists the receiver itself
   */
  next(nowMs: number, connected: Iterable<ExchangedPeer>, receiver: PeerAddress): PeerExchange | undefined {
    if (nowMs < this.#nextMs) return undefined;
    const self = formatEndpoint(receiver);
    const gone = new Map(this.#told);
    const added = new Map<string, ExchangedPeer>();
    for (const peer of connected) {
      const key = formatEndpoint(peer);
      gone.delete(key);
      const isNew = key !== self && !this.#told.has(key) && this.#told.size + added.size < MAX_TOLD_PEERS;
      if (isNew && added.size < MAX_EXCHANGED_PEERS) added.set(key, peer);
    }
    const dropped = [...gone].slice(0, MAX_EXCHANGED_PEERS);
    if (added.size === 0 && dropped.length === 0) return undefined;
    for (const [key] of dropped) this.#told.delete(key);
    for (const [key, { host, port }] of added) this.#told.set(key, { host, port });
    this.#nextMs = nowMs + PEER_EXCHANGE_SECONDS * 1_000;
    return { added: [...added.values()], dropped: dropped.map(([, peer]) => peer) };
  }
}
