import type { Random } from '../picking/availability.ts';

/** How often to decide which peers to unchoke. */
export const RECHOKE_MS = 10_000;
/** How often the optimistic unchoke moves to another peer. */
export const OPTIMISTIC_MS = 30_000;
/** A peer counts as new for this long. New peers are three times as likely to get the optimistic unchoke. */
export const NEW_PEER_MS = 60_000;
const NEW_PEER_CHANCES = 3;

/** What the choker knows about a connected peer. */
export interface ChokerPeer<Key> {
  readonly key: Key;
  /** Whether it is interested in our pieces. */
  readonly interested: boolean;
  /** Bytes per second that it sends us. */
  readonly downSpeed: number;
  /** Bytes per second that we send it. */
  readonly upSpeed: number;
  readonly connectedMs: number;
}

/**
 * Decides which peers to unchoke (BEP 3): the fastest senders while we download, the fastest receivers once we seed. One slot
 * rotates among the other peers (optimistic unchoke), so that new peers get a first piece and we find better partners.
 *
 * It does no I/O. The caller passes the time and random numbers, so that equal input gives equal decisions.
 */
export class Choker<Key> {
  readonly #random: Random;
  #optimistic: Key | undefined;
  #optimisticSinceMs = Number.NEGATIVE_INFINITY;

  constructor(random: Random) {
    this.#random = random;
  }

  /**
   * Returns the peers to unchoke; choke all others. Call it every RECHOKE_MS, and when a slot becomes free.
   * @param slots their number, including the optimistic one; at least 1
   */
  decide(nowMs: number, seeding: boolean, peers: readonly ChokerPeer<Key>[], slots: number): Set<Key> {
    const interested = peers.filter((peer) => peer.interested);
    if (interested.length <= slots) {
      this.#optimistic = undefined;
      return new Set(interested.map(({ key }) => key));
    }
    const speed = (peer: ChokerPeer<Key>) => (seeding ? peer.upSpeed : peer.downSpeed);
    // Sorting is stable, so among equally fast peers the one connected longest stays.
    const ranked = interested.toSorted((a, b) => speed(b) - speed(a));
    const unchoked = new Set(ranked.slice(0, slots - 1).map(({ key }) => key));
    const others = ranked.slice(slots - 1);
    const stays = nowMs - this.#optimisticSinceMs < OPTIMISTIC_MS && others.some(({ key }) => key === this.#optimistic);
    if (!stays) {
      this.#optimistic = this.#draw(nowMs, others);
      this.#optimisticSinceMs = nowMs;
    }
    unchoked.add(this.#optimistic as Key);
    return unchoked;
  }

  /** Draws a peer other than the current one, if there is one. */
  #draw(nowMs: number, others: readonly ChokerPeer<Key>[]): Key {
    const fresh = others.filter(({ key }) => key !== this.#optimistic);
    const from = fresh.length > 0 ? fresh : others;
    const chances = from.map((peer) => (nowMs - peer.connectedMs < NEW_PEER_MS ? NEW_PEER_CHANCES : 1));
    let drawn = this.#random() * chances.reduce((sum, chance) => sum + chance, 0);
    const at = chances.findIndex((chance) => {
      drawn -= chance;
      return drawn < 0;
    });
    return from[at < 0 ? from.length - 1 : at].key;
  }
}
