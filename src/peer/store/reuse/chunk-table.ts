import type { ChunkColumns } from '../../base/manifest/manifest.ts';

/** A stranger chooses the hashes. If too many share a slot, the others count as different from all, which costs only traffic. */
const MAX_PROBES = 64;
export const NO_CHUNK = -1;

export type HashedChunks = Pick<ChunkColumns, 'lengths' | 'hashes'>;

/** Finds equal chunks of a list. For a million chunks, a `Map` with `bigint` keys would need many times the time and the memory. */
export class ChunkTable {
  readonly #lengths: Float64Array;
  readonly #halves: Uint32Array;
  /** Indexes of chunks, with linear probing. At least three quarters are empty. */
  readonly #slots: Int32Array;

  /** The table is empty at first. */
  constructor({ lengths, hashes }: HashedChunks) {
    this.#lengths = lengths;
    this.#halves = halvesOf(hashes);
    this.#slots = new Int32Array(2 ** Math.ceil(Math.log2(4 * lengths.length + 1))).fill(NO_CHUNK);
  }

  /** Adds a chunk of the list, unless an equal one was added before. @returns that one, or else the chunk itself */
  add(chunk: number): number {
    const slot = this.#slotOf(this.#halves[2 * chunk], this.#halves[2 * chunk + 1], this.#lengths[chunk]);
    if (slot === undefined) return chunk;
    if (this.#slots[slot] === NO_CHUNK) this.#slots[slot] = chunk;
    return this.#slots[slot];
  }

  /** Returns the added chunk with this hash and length; NO_CHUNK if there is none. */
  find(hash: bigint, length: number): number {
    SOUGHT[0] = hash;
    const slot = this.#slotOf(SOUGHT_HALVES[0], SOUGHT_HALVES[1], length);
    return slot === undefined ? NO_CHUNK : this.#slots[slot];
  }

  /** Calls `visit` for each chunk of another list that equals an added one, with the indexes of both. */
  findAll({ lengths, hashes }: HashedChunks, visit: (theirs: number, added: number) => void): void {
    const halves = halvesOf(hashes);
    for (let theirs = 0; theirs < lengths.length; theirs++) {
      const slot = this.#slotOf(halves[2 * theirs], halves[2 * theirs + 1], lengths[theirs]);
      if (slot !== undefined && this.#slots[slot] !== NO_CHUNK) visit(theirs, this.#slots[slot]);
    }
  }

  /** Returns the slot that has such a chunk, or the empty one where it belongs. */
  #slotOf(one: number, other: number, length: number): number | undefined {
    for (let probe = 0; probe < MAX_PROBES; probe++) {
      const slot = ((one ^ other) + probe) & (this.#slots.length - 1);
      const chunk = this.#slots[slot];
      if (chunk === NO_CHUNK) return slot;
      const hasHash = this.#halves[2 * chunk] === one && this.#halves[2 * chunk + 1] === other;
      if (hasHash && this.#lengths[chunk] === length) return slot;
    }
    return undefined;
  }
}

const SOUGHT = new BigUint64Array(1);
const SOUGHT_HALVES = halvesOf(SOUGHT);

function halvesOf(hashes: BigUint64Array): Uint32Array {
  return new Uint32Array(hashes.buffer, hashes.byteOffset, 2 * hashes.length);
}
