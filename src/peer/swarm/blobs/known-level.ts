import { commonBytes } from '../../../bittorrent/common-bytes.ts';

/**
 * An entry is the length of a block and the beginning of its SHA-256. The hash of the whole blob reveals a collision.
 */
export const LENGTH_BYTES = 2;
export const ENTRY_BYTES = LENGTH_BYTES + 8;

/** One level of a block tree that this peer has built. Finds its blocks by their entries or by their bytes. */
export class KnownLevel {
  readonly #bytes: Uint8Array;
  readonly #list: Uint8Array;
  /** By block index: where it begins. The last element is the length of the level. */
  readonly #starts: Uint32Array;
  /** By `keyOf` their entries. A collision only hides a block. */
  readonly #indexes = new Map<number, number>();

  /** @param list the level above */
  constructor(bytes: Uint8Array, list: Uint8Array) {
    this.#bytes = bytes;
    this.#list = list;
    this.#starts = new Uint32Array(list.length / ENTRY_BYTES + 1);
    for (let index = 0, at = 0; at < list.length; index++, at += ENTRY_BYTES) {
      this.#starts[index + 1] = this.#starts[index] + lengthAt(list, at);
      this.#indexes.set(keyOf(list, at), index);
    }
  }

  /** Bytes. */
  get length(): number {
    return this.#bytes.length;
  }

  /** Returns the index of the block with the entry at `at` in a list, or -1. @param likely is tried first */
  find(list: Uint8Array, at: number, likely = -1): number {
    if (this.#hasEntry(likely, list, at)) return likely;
    const index = this.#indexes.get(keyOf(list, at)) ?? -1;
    return this.#hasEntry(index, list, at) ? index : -1;
  }

  /**
   * Returns how many blocks from `first` on are at the beginning of some bytes. Those would be cut in the same places.
   * The last block never counts, because the end of the level has cut it.
   */
  countLeading(bytes: Uint8Array, first: number, most: number): number {
    const starts = this.#starts;
    const end = Math.min(first + most, starts.length - 2);
    if (end <= first) return 0;
    const commonEnd = starts[first] + commonBytes(bytes, this.blocks(first, end));
    let next = first;
    while (next < end && starts[next + 1] <= commonEnd) next++;
    return next - first;
  }

  /** Returns the bytes of the blocks from `first` up to, but not including, `end`. */
  blocks(first: number, end: number): Uint8Array {
    return this.#bytes.subarray(this.#starts[first], this.#starts[end]);
  }

  /** Like `blocks`, but returns their entries. */
  entries(first: number, end: number): Uint8Array {
    return this.#list.subarray(first * ENTRY_BYTES, end * ENTRY_BYTES);
  }

  #hasEntry(index: number, list: Uint8Array, at: number): boolean {
    if (index < 0 || index >= this.#starts.length - 1) return false;
    for (let byte = 0; byte < ENTRY_BYTES; byte++) {
      if (this.#list[index * ENTRY_BYTES + byte] !== list[at + byte]) return false;
    }
    return true;
  }
}

/** Returns the length of the block whose entry is at `at`. */
export function lengthAt(list: Uint8Array, at: number): number {
  return (list[at] << 8) | list[at + 1];
}

/** Returns 30 bits of the hash. A `Map` stores such a number without allocating it. */
function keyOf(list: Uint8Array, at: number): number {
  const hash = at + LENGTH_BYTES;
  return (list[hash] << 22) | (list[hash + 1] << 14) | (list[hash + 2] << 6) | (list[hash + 3] >> 2);
}
