import type { PeerAddress } from '../../../bittorrent/compact-peers.ts';
import { formatEndpoint } from '../../../bittorrent/magnet.ts';
import { type ExchangedPeer, PEER_EXCHANGE_SECONDS, type PeerExchange } from '../../../bittorrent/peer-exchange.ts';
import { mayTellOf } from '../../base/named-by-strangers.ts';

/** Addresses accepted from one peer that it has not withdrawn. Further ones are ignored, or one peer could fill our tables. */
export const MAX_RECEIVED_PEERS = 200;
/** A message may arrive this much less than a minute after the last one, because network delays vary. */
const TOLERANCE_MS = 10_000;
/** Some clients send their first two messages in a row. */
const FREE_MESSAGES = 2;

/**
 * Decides which addresses to accept from one peer's PEX messages (BEP 11).
 *
 * Does no I/O; the caller passes the time.
 */
export class PexReceiver {
  readonly #received = new Set<string>();
  /** Messages that the peer may send now. */
  #allowed = FREE_MESSAGES;
  #lastMs: number | undefined;

  /**
   * @param sender the peer's address on this connection
   * @returns new peers to try; none if the message arrived too soon
   */
  receive(nowMs: number, { added, dropped }: PeerExchange, sender: PeerAddress): ExchangedPeer[] {
    if (!this.#mayTell(nowMs)) return [];
    for (const peer of dropped) this.#received.delete(formatEndpoint(peer));
    return added.filter((peer) => {
      const key = formatEndpoint(peer);
      if (this.#received.size >= MAX_RECEIVED_PEERS || this.#received.has(key)) return false;
      if (!mayTellOf(peer, sender.host)) return false;
      this.#received.add(key);
      return true;
    });
  }

  /** A token bucket that gains about one message a minute. */
  #mayTell(nowMs: number): boolean {
    const everyMs = PEER_EXCHANGE_SECONDS * 1_000 - TOLERANCE_MS;
    const passedMs = this.#lastMs === undefined ? 0 : Math.max(0, nowMs - this.#lastMs);
    this.#lastMs = nowMs;
    this.#allowed = Math.min(FREE_MESSAGES, this.#allowed + passedMs / everyMs);
    if (this.#allowed < 1) return false;
    this.#allowed--;
    return true;
  }
}
