import type { PieceSet } from '../../base/bitfield.ts';

/** Returns a number from 0 to below 1. */
export type Random = () => number;

export const NO_PIECE = -1;

/**
 * Counts how many peers have each piece, and finds the rarest open piece. A piece is open if it is wanted and not being
 * downloaded.
 *
 * Open pieces are in buckets by their number of peers, in random order within each bucket, so that each change takes only a swap
 * or two. Seeders are counted separately, because they do not affect the order.
 */
export class Availability {
  readonly #random: Random;
  /** Number of peers that have each piece, without seeders. */
  readonly #peers: Uint32Array;
  /** The index of each piece in its bucket; NO_PIECE if the piece is not open. */
  readonly #index: Int32Array;
  /** Open pieces by their number of peers. */
  readonly #buckets: number[][] = [[]];
  #open = 0;
  #peersWithAll = 0;

  constructor(pieceCount: number, random: Random) {
    this.#random = random;
    this.#peers = new Uint32Array(pieceCount);
    this.#index = new Int32Array(pieceCount).fill(NO_PIECE);
  }

  /** Number of open pieces. */
  get openCount(): number {
    return this.#open;
  }

  /** Returns how many peers have the piece. */
  of(piece: number): number {
    return this.#peers[piece] + this.#peersWithAll;
  }

  isOpen(piece: number): boolean {
    return this.#index[piece] !== NO_PIECE;
  }

  open(piece: number): void {
    if (this.isOpen(piece)) return;
    this.#enter(piece);
    this.#open++;
  }

  close(piece: number): void {
    if (!this.isOpen(piece)) return;
    this.#leave(piece);
    this.#open--;
  }

  /** Counts a peer that has received the piece. */
  add(piece: number): void {
    this.#change(piece, 1);
  }

  /** Uncounts a peer that has lost the piece or disconnected. */
  remove(piece: number): void {
    this.#change(piece, -1);
  }

  /** Counts a peer that has all pieces. */
  addComplete(): void {
    this.#peersWithAll++;
  }

  removeComplete(): void {
    this.#peersWithAll--;
  }

  /** Returns the rarest open piece in `has`; NO_PIECE if there is none. */
  rarest(has: PieceSet): number {
    for (const bucket of this.#buckets) {
      for (const piece of bucket) if (has.has(piece)) return piece;
    }
    return NO_PIECE;
  }

  #change(piece: number, by: 1 | -1): void {
    const open = this.isOpen(piece);
    if (open) this.#leave(piece);
    this.#peers[piece] += by;
    if (open) this.#enter(piece);
  }

  /** Inserts the piece at a random index, so that peers with the same view start with different pieces. */
  #enter(piece: number): void {
    const peers = this.#peers[piece];
    while (this.#buckets.length <= peers) this.#buckets.push([]);
    const bucket = this.#buckets[peers];
    const index = Math.floor(this.#random() * (bucket.length + 1));
    bucket.push(piece);
    this.#put(bucket, bucket.length - 1, bucket[index]);
    this.#put(bucket, index, piece);
  }

  #leave(piece: number): void {
    const bucket = this.#buckets[this.#peers[piece]];
    const last = bucket.pop() as number;
    const index = this.#index[piece];
    if (last !== piece) this.#put(bucket, index, last);
    this.#index[piece] = NO_PIECE;
  }

  #put(bucket: number[], index: number, piece: number): void {
    bucket[index] = piece;
    this.#index[piece] = index;
  }
}
