import { BLOCK_BYTES } from '../../bittorrent/peer-wire.ts';

/** Bytes of a piece. */
export interface PieceSpan {
  readonly begin: number;
  readonly length: number;
}

/** The bytes of a piece that must come from peers: for each block, one span from its first missing byte to its last. */
export class NeededBytes {
  /** Positions in the piece, by block. The end is 0 if nothing of the block is missing. */
  readonly #begins: Uint32Array;
  readonly #ends: Uint32Array;
  readonly #length: number;

  /** @param local the bytes that this machine has, in ascending order and without overlaps */
  constructor(length: number, local: readonly PieceSpan[]) {
    this.#length = length;
    this.#begins = new Uint32Array(Math.ceil(length / BLOCK_BYTES));
    this.#ends = new Uint32Array(this.#begins.length);
    let at = 0;
    for (const span of local) {
      this.#miss(at, span.begin);
      at = span.begin + span.length;
    }
    this.#miss(at, length);
  }

  get isEmpty(): boolean {
    return this.#ends.every((end) => end === 0);
  }

  begin(block: number): number {
    return this.#begins[block];
  }

  end(block: number): number {
    return this.#ends[block];
  }

  lacksAny(block: number): boolean {
    return this.#ends[block] > 0;
  }

  lacksAll(block: number): boolean {
    const begin = block * BLOCK_BYTES;
    return this.#begins[block] === begin && this.#ends[block] === Math.min(this.#length, begin + BLOCK_BYTES);
  }

  /** Returns whether local bytes lie between missing ones of one block, so that they are requested anyway. */
  includes({ begin, length }: PieceSpan): boolean {
    const block = Math.floor(begin / BLOCK_BYTES);
    return begin >= this.#begins[block] && begin + length <= this.#ends[block];
  }

  #miss(from: number, to: number): void {
    for (let at = from; at < to;) {
      const block = Math.floor(at / BLOCK_BYTES);
      if (this.#ends[block] === 0) this.#begins[block] = at;
      at = Math.min(to, (block + 1) * BLOCK_BYTES);
      this.#ends[block] = at;
    }
  }
}
