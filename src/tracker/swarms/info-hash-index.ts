import { bytesOf, grow, roomFor, whole } from './growing-array.ts';
import type { HalfSipHash } from './half-siphash.ts';
import { TableMemory } from './table-memory.ts';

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
  readonly #memory: TableMemory;
  /** The slots of all shards, see `placeOf`. 0 in an empty slot, otherwise see `entryOf`. */
  #slots: Int32Array;
  /** How often each shard has doubled. */
  readonly #doublings: Uint8Array;
  readonly #mostShardSlots: number;
  readonly #fill = new Int32Array(SHARDS);
  /** 1 for each id in use. */
  #used: Uint8Array;
  /** The hash of each id in use. Moving an entry then needs neither its record nor a new hash. */
  #hashes: Int32Array;
  /** Ids of removed info-hashes, which are reused first. */
  readonly #free: number[] = [];
  /** All lower ids have been used at least once. */
  #next = 0;
  readonly #hash: HalfSipHash;

  /** @param stride words per record, at least HASH_WORDS */
  constructor(capacity: number, stride: number, memory = new TableMemory()) {
    if (capacity > ID_MASK) throw new RangeError(`an index holds at most ${ID_MASK} info-hashes, not ${capacity}`);
    this.capacity = capacity;
    this.stride = stride;
    this.#memory = memory;
    const room = roomFor(0, IDS_A_STEP, capacity);
    this.records = memory.growing(Int32Array, capacity * stride, room * stride);
    this.bytes = bytesOf(this.records);
    this.#used = memory.growing(Uint8Array, capacity, room);
    this.#hashes = memory.growing(Int32Array, capacity, room);
    // Four times the share of a shard, which a keyed hash never exceeds.
    this.#mostShardSlots = Math.max(PAGE_SLOTS, 2 ** Math.ceil(Math.log2((4 * capacity) / SHARDS)));
    this.#slots = memory.growing(Int32Array, SHARDS * this.#mostShardSlots, SHARDS * PAGE_SLOTS);
    this.#doublings = memory.fixed(Uint8Array, SHARDS);
    this.#hash = memory.keyedHash();
    memory.onGrowth(() => {
      this.records = whole(this.records);
      this.bytes = bytesOf(this.records);
      this.#slots = whole(this.#slots);
    });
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
    return this.#doublings.reduce((slots, doublings) => slots + (PAGE_SLOTS << doublings), 0);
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
    const shard = hash >>> SHARD_SHIFT;
    const mask = this.#maskOf(shard);
    const { records, stride } = this;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const entry = this.#slots[placeOf(shard, slot)];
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
    return ((this.#slotOf(id) - hash) & this.#maskOf(hash >>> SHARD_SHIFT)) + 1;
  }

  /** Adds an info-hash that is not in the index and returns its id, or -1 if the index is full. */
  add(words: Int32Array, at: number, hash = this.hashOf(words, at)): number {
    const id = this.#free.pop() ?? (this.#next < this.capacity ? this.#next++ : -1);
    if (id < 0) return -1;
    this.#memory.stamps.mark(words[at]);
    if (id + IDS_A_STEP / 2 >= this.#used.length) this.#makeRoom();
    this.#used[id] = 1;
    for (let word = 0; word < HASH_WORDS; word++) this.records[id * this.stride + word] = words[at + word];
    this.#hashes[id] = hash;
    const shard = hash >>> SHARD_SHIFT;
    if (this.#fill[shard] >= (this.#maskOf(shard) + 1) * FULLEST[shard]) this.#growShard(shard);
    this.#enter(id);
    this.#fill[shard]++;
    return id;
  }

  remove(id: number): void {
    this.#memory.stamps.markAll();
    const slots = this.#slots;
    const shard = this.#hashes[id] >>> SHARD_SHIFT;
    const mask = this.#maskOf(shard);
    let hole = this.#slotOf(id);
    // Move later entries into the hole, unless that would put them before their home slot.
    for (let slot = (hole + 1) & mask; slots[placeOf(shard, slot)] !== 0; slot = (slot + 1) & mask) {
      const entry = slots[placeOf(shard, slot)];
      if (((slot - this.#hashes[idOf(entry)]) & mask) < ((slot - hole) & mask)) continue;
      slots[placeOf(shard, hole)] = entry;
      hole = slot;
    }
    slots[placeOf(shard, hole)] = 0;
    this.#fill[shard]--;
    this.#used[id] = 0;
    this.#free.push(id);
  }

  /** Removes all info-hashes. Keeps the memory for later ones. */
  clear(): void {
    this.#memory.stamps.markAll();
    if (this.size > 0) this.#slots.fill(0);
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
    this.#memory.grow(this.records, room * this.stride);
  }

  #maskOf(shard: number): number {
    return (PAGE_SLOTS << this.#doublings[shard]) - 1;
  }

  #slotOf(id: number): number {
    const shard = this.#hashes[id] >>> SHARD_SHIFT;
    const mask = this.#maskOf(shard);
    let slot = this.#hashes[id] & mask;
    while (idOf(this.#slots[placeOf(shard, slot)]) !== id) slot = (slot + 1) & mask;
    return slot;
  }

  #enter(id: number): void {
    const hash = this.#hashes[id];
    const shard = hash >>> SHARD_SHIFT;
    const mask = this.#maskOf(shard);
    let slot = hash & mask;
    while (this.#slots[placeOf(shard, slot)] !== 0) slot = (slot + 1) & mask;
    this.#slots[placeOf(shard, slot)] = entryOf(hash, id);
  }

  #growShard(shard: number): void {
    const length = this.#maskOf(shard) + 1;
    if (length === this.#mostShardSlots) return;
    this.#memory.stamps.markAll();
    if (SHARDS * 2 * length > this.#slots.length) this.#memory.grow(this.#slots, SHARDS * 2 * length);
    const ids: number[] = [];
    for (let slot = 0; slot < length; slot++) {
      const id = idOf(this.#slots[placeOf(shard, slot)]);
      if (id >= 0) ids.push(id);
      this.#slots[placeOf(shard, slot)] = 0;
    }
    this.#doublings[shard]++;
    for (const id of ids) this.#enter(id);
  }
}

/** Number of words in an info-hash. */
export const HASH_WORDS = 5;

const SHARDS = 256;
const SHARD_SHIFT = 24;
/** A shard starts with one page of memory. */
const PAGE_SLOTS = 1 << 10;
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

/** The pages of the shards alternate in one array. So each shard can grow in place, and uses no memory for slots that it lacks. */
function placeOf(shard: number, slot: number): number {
  return (slot & -PAGE_SLOTS) * SHARDS + shard * PAGE_SLOTS + (slot & (PAGE_SLOTS - 1));
}
