import { whole } from './growing-array.ts';
import type { HalfSipHash } from './half-siphash.ts';
import type { TableMemory } from './table-memory.ts';

/**
 * Keeps the hash tables of large swarms (slot-index.ts) in shared memory, with a directory in which other threads find them. An entry is a
 * slot + 1, or 0 in an empty place.
 */
export class SlotTables {
  readonly #memory: TableMemory;
  readonly #peers: IndexedPeers;
  readonly #mostEntries: number;
  #entries: Int32Array;
  /** Two words for the region of each large swarm: its table and its old one, as position + log2 of the length; 0 if there is none. */
  #directory: Int32Array;
  /** All lower entries have been part of a table. */
  #end = 0;
  /** The positions of free tables, by log2 of their length. */
  #free: number[][] = [];
  readonly #hash: HalfSipHash;
  /** An address in 32-bit words. Only half of the last word is used. */
  readonly #key = new Int32Array(5);

  /** @param units size of the arena of the peers */
  constructor(memory: TableMemory, peers: IndexedPeers, units: number) {
    this.#memory = memory;
    this.#peers = peers;
    this.#mostEntries = units;
    this.#entries = memory.growing(Int32Array, units);
    this.#directory = memory.growing(Int32Array, placeOfRegion(units) + 2);
    this.#hash = memory.keyedHash();
    memory.onGrowth(() => {
      this.#entries = whole(this.#entries);
      this.#directory = whole(this.#directory);
    });
  }

  get usedEntries(): number {
    return this.#end;
  }

  /**
   * Returns an empty table. If the shared memory is used up, the table is a private one, and other threads miss its peers. They then leave
   * the announces of these peers to the writer.
   * @param places a power of two, at least 32
   */
  allocate(places: number): Int32Array {
    const reused = this.#free[Math.log2(places)]?.pop();
    if (reused !== undefined) return this.#entries.subarray(reused, reused + places).fill(0);
    const [start, end] = [this.#end, this.#end + places];
    if (end > this.#mostEntries) return new Int32Array(places);
    if (end > this.#entries.length) this.#memory.grow(this.#entries, Math.min(end + STEP, this.#mostEntries));
    this.#end = end;
    return this.#entries.subarray(start, end);
  }

  free(table: Int32Array): void {
    if (table.buffer !== this.#entries.buffer) return;
    const order = Math.log2(table.length);
    this.#free[order] ??= [];
    this.#free[order].push(table.byteOffset / Int32Array.BYTES_PER_ELEMENT);
  }

  clear(): void {
    this.#entries.fill(0, 0, this.#end);
    this.#end = 0;
    this.#free = [];
  }

  /** Enters the tables of a swarm in the directory. Call this again when they change, or its region moves. */
  publish(swarm: number, table: Int32Array, old: Int32Array | undefined): void {
    const at = placeOfRegion(this.#peers.startOf(swarm));
    if (at >= this.#directory.length) {
      this.#memory.grow(this.#directory, Math.min(at + STEP, placeOfRegion(this.#mostEntries) + 2));
    }
    this.#directory[at] = this.#describe(table);
    this.#directory[at + 1] = this.#describe(old);
  }

  /** Returns the slot of a peer in a large swarm, or -1, from the tables in the directory. */
  find(swarm: number, words: Uint16Array, at: number): number {
    const hash = this.hashOf(words, at);
    const start = this.#peers.startOf(swarm);
    for (let listed = 0; listed < 2; listed++) {
      const table = this.#directory[placeOfRegion(start) + listed];
      if (!(table > 0)) continue;
      const slot = this.findIn(this.#entries, table & ~ORDER_MASK, 1 << (table & ORDER_MASK), hash, start, words, at);
      if (slot >= 0) return slot;
    }
    return -1;
  }

  /** Does the same in the table that has `places` entries from `first` on. @param start of the swarm's region */
  findIn(
    entries: Int32Array,
    first: number,
    places: number,
    hash: number,
    start: number,
    words: Uint16Array,
    at: number,
  ): number {
    for (let probe = 0; probe < places; probe++) {
      const slot = entries[first + ((hash + probe) & (places - 1))] - 1;
      if (!(slot >= 0)) break;
      if (this.#peers.equals(start + slot, words, at)) return slot;
    }
    return -1;
  }

  hashOf(words: Uint16Array, at: number): number {
    const last = this.#peers.stride >> 1;
    for (let word = 0; word < last; word++) this.#key[word] = words[at + 2 * word] | (words[at + 2 * word + 1] << 16);
    this.#key[last] = words[at + 2 * last];
    return this.#hash.ofWords(this.#key, 0, last + 1);
  }

  #describe(table: Int32Array | undefined): number {
    if (table?.buffer !== this.#entries.buffer) return 0;
    return table.byteOffset / Int32Array.BYTES_PER_ELEMENT + Math.log2(table.length);
  }
}

/** The parts of the peer store that its indexes read. */
export interface IndexedPeers {
  readonly stride: 3 | 9;
  readonly words: Uint16Array;
  startOf(swarm: number): number;
  countOf(swarm: number): number;
  equals(position: number, words: Uint16Array, at: number): boolean;
}

/** Swarms up to this size are scanned, since reading consecutive memory is faster than a hash lookup. */
export const SCANNED_PEERS = 64;

/** The region of a larger swarm starts at a multiple of its size. */
function placeOfRegion(start: number): number {
  return 2 * Math.floor(start / (2 * SCANNED_PEERS));
}

const ORDER_MASK = 31;
/** Both arrays grow by at least this many words. */
const STEP = 1 << 18;
