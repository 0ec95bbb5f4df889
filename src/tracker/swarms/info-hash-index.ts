import { bytesOf, grow, reserve, roomFor } from './growing-array.ts';
import { HalfSipHash } from './half-siphash.ts';

/**
 * Assigns small numbers (ids) to info-hashes. The id of a removed info-hash is reused. Each id has a record of words that starts
 * with the info-hash. The owner of the index uses the other words. They are stored together so that a lookup reads a single cache
 * line.
 *
 * The hash table uses open addressing with linear probing, in 256 shards that grow separately and at different times, see
 * `FULLEST`. Rehashing one shard causes no noticeable pause. The hash is keyed, because strangers choose the info-hashes.
 *
 * Info-hashes are passed as five 32-bit words at a word offset of an array, and are stored in native byte order.
 */
export class InfoHashIndex {
  readonly capacity: number;
  /** Words per record. */
  readonly stride: number;
  /** All records; those of free ids are stale. `add` may replace the array by a longer one on the same memory. */
  records: Int32Array;
  /** The same memory as bytes. */
  bytes: Uint8Array;
  /** 0 in an empty slot, otherwise see `entryOf`. */
  readonly #shards: Int32Array[];
  readonly #fill = new Int32Array(SHARDS);
  /** 1 for each id in use. */
  #used: Uint8Array;
  /** The hash of each id in use. Moving an entry then needs neither its record nor a new hash. */
  #hashes: Int32Array;
  /** Ids of removed info-hashes, which are reused first. */
  readonly #free: number[] = [];
  /** All lower ids have been used at least once. */
  #next = 0;
  readonly #hash = new HalfSipHash();

  /** @param stride words per record, at least HASH_WORDS */
  constructor(capacity: number, stride: number) {
    if (capacity > ID_MASK) throw new RangeError(`an index holds at most ${ID_MASK} info-hashes, not ${capacity}`);
    this.capacity = capacity;
    this.stride = stride;
    this.records = reserve(Int32Array, capacity * stride);
    this.bytes = bytesOf(this.records);
    this.#used = reserve(Uint8Array, capacity);
    this.#hashes = reserve(Int32Array, capacity);
    this.#makeRoom();
    this.#shards = Array.from({ length: SHARDS }, () => new Int32Array(FIRST_SHARD_SLOTS));
  }

  get size(): number {
    return this.#next - this.#free.length;
  }

  /** All ids are lower than this. */
  get limit(): number {
    return this.#next;
  }

  /** The size of the hash table. */
  get slots(): number {
    return this.#shards.reduce((slots, shard) => slots + shard.length, 0);
  }

  /** Returns true if the id is in use. */
  has(id: number): boolean {
    return this.#used[id] === 1;
  }

  /** Returns the id of an info-hash, or -1. */
  find(words: Int32Array, at: number): number {
    return this.findHashed(this.hashOf(words, at), words, at);
  }

  hashOf(words: Int32Array, at: number): number {
    return this.#hash.ofWords(words, at, HASH_WORDS);
  }

  /** Does the same with the result of `hashOf`, for a caller that hashes many info-hashes before it looks them up. */
  findHashed(hash: number, words: Int32Array, at: number): number {
    const shard = this.#shards[hash >>> SHARD_SHIFT];
    const mask = shard.length - 1;
    const { records, stride } = this;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const entry = shard[slot];
      if (entry === 0) return -1;
      if ((entry ^ (hash << TAG_SHIFT)) >>> ID_BITS !== 0) continue;
      const id = idOf(entry);
      const key = id * stride;
      if (
        records[key] === words[at] &&
        records[key + 1] === words[at + 1] &&
        records[key + 2] === words[at + 2] &&
        records[key + 3] === words[at + 3] &&
        records[key + 4] === words[at + 4]
      ) {
        return id;
      }
    }
  }

  /** Returns true if the id is in use for this info-hash. */
  isOf(id: number, words: Int32Array, at: number): boolean {
    if (!this.has(id)) return false;
    for (let word = 0; word < HASH_WORDS; word++) {
      if (this.records[id * this.stride + word] !== words[at + word]) return false;
    }
    return true;
  }

  /** Returns how many slots `find` reads until it reaches the id. */
  probesTo(id: number): number {
    const hash = this.#hashes[id];
    const shard = this.#shards[hash >>> SHARD_SHIFT];
    const mask = shard.length - 1;
    return ((shard.indexOf(entryOf(hash, id)) - (hash & mask)) & mask) + 1;
  }

  /** Adds an info-hash that is not in the index and returns its id, or -1 if the index is full. */
  add(words: Int32Array, at: number, hash = this.hashOf(words, at)): number {
    const id = this.#free.pop() ?? (this.#next < this.capacity ? this.#next++ : -1);
    if (id < 0) return -1;
    if (id + IDS_A_STEP / 2 >= this.#used.length) this.#makeRoom();
    this.#used[id] = 1;
    for (let word = 0; word < HASH_WORDS; word++) this.records[id * this.stride + word] = words[at + word];
    this.#hashes[id] = hash;
    const number = hash >>> SHARD_SHIFT;
    if (this.#fill[number] >= this.#shards[number].length * FULLEST[number]) this.#growShard(number);
    place(this.#shards[number], hash, id);
    this.#fill[number]++;
    return id;
  }

  remove(id: number): void {
    const hash = this.#hashes[id];
    const number = hash >>> SHARD_SHIFT;
    const shard = this.#shards[number];
    const mask = shard.length - 1;
    let hole = hash & mask;
    while (idOf(shard[hole]) !== id) hole = (hole + 1) & mask;
    // Move later entries into the hole, unless that would put them before their home slot.
    for (let slot = (hole + 1) & mask; shard[slot] !== 0; slot = (slot + 1) & mask) {
      const home = this.#hashes[idOf(shard[slot])] & mask;
      if (((slot - home) & mask) < ((slot - hole) & mask)) continue;
      shard[hole] = shard[slot];
      hole = slot;
    }
    shard[hole] = 0;
    this.#fill[number]--;
    this.#used[id] = 0;
    this.#free.push(id);
  }

  /** Removes all info-hashes. Keeps the memory for later ones. */
  clear(): void {
    for (const shard of this.#shards) shard.fill(0);
    this.#fill.fill(0);
    this.#used.fill(0, 0, this.#next);
    this.#free.length = 0;
    this.#next = 0;
  }

  #makeRoom(): void {
    const room = roomFor(this.#next, IDS_A_STEP, this.capacity);
    if (room <= this.#used.length) return;
    this.#used = grow(this.#used, room);
    this.#hashes = grow(this.#hashes, room);
    this.records = grow(this.records, room * this.stride);
    this.bytes = bytesOf(this.records);
  }

  #growShard(number: number): void {
    const old = this.#shards[number];
    const shard = new Int32Array(old.length * 2);
    for (let slot = 0; slot < old.length; slot++) {
      const id = idOf(old[slot]);
      if (id >= 0) place(shard, this.#hashes[id], id);
    }
    this.#shards[number] = shard;
  }
}

/** Number of words in an info-hash. */
export const HASH_WORDS = 5;

const SHARDS = 256;
const SHARD_SHIFT = 24;
const FIRST_SHARD_SLOTS = 16;
/**
 * How full each shard gets before it doubles, from 3/4 down to 3/8. All shards fill at the same pace, so with equal limits all would
 * grow within a few batches, and stop the replies for a second.
 */
const FULLEST = Float64Array.from({ length: SHARDS }, (_, number) => 0.75 / 2 ** (number / SHARDS));
/** The records grow by this many at a time. */
const IDS_A_STEP = 1 << 18;

const ID_BITS = 24;
const ID_MASK = (1 << ID_BITS) - 1;
/** Moves the bits of a hash that choose neither the shard nor, in most shards, the slot above those of the id. */
const TAG_SHIFT = 8;

/** Returns id + 1, below eight bits of the hash. These spare a lookup the records of nearly all other entries that it passes. */
function entryOf(hash: number, id: number): number {
  return ((hash << TAG_SHIFT) & ~ID_MASK) | (id + 1);
}

/** Returns -1 for an empty slot. */
function idOf(entry: number): number {
  return (entry & ID_MASK) - 1;
}

function place(shard: Int32Array, hash: number, id: number): void {
  const mask = shard.length - 1;
  let slot = hash & mask;
  while (shard[slot] !== 0) slot = (slot + 1) & mask;
  shard[slot] = entryOf(hash, id);
}
