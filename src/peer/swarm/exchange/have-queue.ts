/** Writes for each peer that lacks our new pieces, unless pieces arrive so quickly that they cause more. */
export const WRITES_PER_SECOND = 1;
/** After a quiet time, this many are told immediately. That is enough for all sessions of a download. */
export const MOST_WRITES_AT_ONCE = 80;
/** So that a new piece spreads, this share of the peers hears of it immediately, up to WRITES_PER_PIECE of them. */
const SHARE_TOLD = 1 / 4;
export const WRITES_PER_PIECE = 3;

/**
 * Decides when each peer is told of our new pieces. A HAVE in a packet of its own costs both sides as much processor
 * time as a packet of data, and with thirty peers, most packets would be such. So while pieces arrive quickly, the
 * peers take turns, and each gets all that it has missed in one write.
 */
export class HaveQueue<Peer> {
  readonly #tell: (peer: Peer, piece: number) => void;
  /** The peer that has waited longest comes first. */
  readonly #unreported = new Map<Peer, number[]>();
  #credit = MOST_WRITES_AT_ONCE;
  #creditMs = 0;

  constructor(tell: (peer: Peer, piece: number) => void) {
    this.#tell = tell;
  }

  /** Queues a new piece for these peers, and tells those whose turn it is. */
  add(nowMs: number, piece: number, peers: readonly Peer[]): void {
    for (const peer of peers) {
      const pieces = this.#unreported.get(peer);
      if (pieces) pieces.push(piece);
      else this.#unreported.set(peer, [piece]);
    }
    const earned = ((nowMs - this.#creditMs) * WRITES_PER_SECOND * peers.length) / 1000;
    this.#credit = Math.min(MOST_WRITES_AT_ONCE, this.#credit + earned);
    this.#creditMs = nowMs;
    const least = Math.min(WRITES_PER_PIECE, Math.ceil(this.#unreported.size * SHARE_TOLD));
    const told = this.#tellFirst(Math.max(least, Math.floor(this.#credit)));
    this.#credit = Math.max(0, this.#credit - told);
  }

  /** Tells everything. Call this every second, because the next piece may be late. */
  flush(): void {
    this.#tellFirst(this.#unreported.size);
  }

  forget(peer: Peer): void {
    this.#unreported.delete(peer);
  }

  /** @returns the number of peers that were told */
  #tellFirst(most: number): number {
    let told = 0;
    for (const [peer, pieces] of this.#unreported) {
      if (told === most) break;
      this.#unreported.delete(peer);
      for (const piece of pieces) this.#tell(peer, piece);
      told++;
    }
    return told;
  }
}
