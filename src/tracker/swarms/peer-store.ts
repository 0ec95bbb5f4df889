import { CountingSketch } from './counting-sketch.ts';
import { bytesOf, whole } from './growing-array.ts';
import { RegionAllocator, type RegionOwners, SMALLEST_ORDER } from './region-allocator.ts';
import { SlotIndex } from './slot-index.ts';
import { SCANNED_PEERS, SlotTables } from './slot-tables.ts';
import { siteKey, sourceKey } from './source-key.ts';
import { COUNT, FIELDS_4, FIELDS_6, OLDEST, ORDERS, RECORD_WORDS, SEEDERS, START } from './swarm-record.ts';
import type { TableMemory } from './table-memory.ts';

/**
 * Stores the peers of all swarms for one IP version, as compact addresses in wire format. It uses typed arrays instead of an
 * object per peer. The peers of a swarm are stored in one region, seeders before leechers, so that each kind is a range of slots.
 *
 * A peer is identified by its swarm and its slot there (0 to count - 1). Adding or removing a peer, or changing it between seeder
 * and leecher, moves at most two other peers of the swarm. Slots are valid until the next change of the swarm.
 *
 * Addresses are passed as 16-bit words at a word offset of an array, and are stored in native byte order.
 */
export class PeerStore {
  /** Words per address, which consists of the IP address and the port. */
  readonly stride: 3 | 9;
  /** The addresses. `add` may replace this array and the next two by longer ones on the same memory. */
  words: Uint16Array;
  /** The same memory as bytes. */
  bytes: Uint8Array;
  /** When each peer was last seen, in seconds of cluster time. */
  seen: Int32Array;
  /** Values read by `touchRegion`. They have no meaning, but unused reads would be optimised away. */
  touched = 0;
  /** Number of peers in all swarms. */
  peers = 0;
  /** Number of seeders in all swarms. */
  allSeeders = 0;
  /** Number of peers in all swarms, per source. */
  readonly #sources = new CountingSketch(SOURCE_BITS);
  /** The same per site. IPv4 peers have none. */
  readonly #sites = new CountingSketch(SOURCE_BITS);

  /** The records of the swarms, and the offset of this IP version's fields in them. */
  #records: Int32Array;
  readonly #fields: number;
  /** Bit offset of this IP version's order in the word that holds both. */
  readonly #orderShift: number;
  readonly #regions: RegionAllocator;
  readonly #memory: TableMemory;
  readonly #tables: SlotTables;
  /** The index of each swarm whose region has room for more than SCANNED_PEERS. Only the writer has them. */
  readonly #indexes = new Map<number, SlotIndex>();

  /** Reserves address space for all peers, but uses memory only as they arrive. */
  constructor(stride: 3 | 9, maxPeers: number, records: Int32Array, memory: TableMemory) {
    this.stride = stride;
    this.#memory = memory;
    this.#records = records;
    this.#fields = stride === 3 ? FIELDS_4 : FIELDS_6;
    this.#orderShift = stride === 3 ? 0 : 8;
    this.words = memory.growing(Uint16Array, maxPeers * stride, stride);
    this.bytes = bytesOf(this.words);
    this.seen = memory.growing(Int32Array, maxPeers, 1);
    this.#tables = new SlotTables(memory, this, maxPeers);
    const owners: RegionOwners = {
      orderOf: (swarm) => this.#orderOf(swarm),
      move: (swarm, start) => this.#moveRegion(swarm, start),
    };
    this.#regions = new RegionAllocator(maxPeers, owners, memory);
    memory.onGrowth(() => {
      this.#records = whole(this.#records);
      this.words = whole(this.words);
      this.bytes = bytesOf(this.words);
      this.seen = whole(this.seen);
    });
  }

  /** For how many peers the arena takes memory. */
  get arenaPeers(): number {
    return this.#regions.usedUnits;
  }

  /** How many entries the hash tables of large swarms have ever used together. */
  get slotTableEntries(): number {
    return this.#tables.usedEntries;
  }

  /** Returns the first position of the swarm's region. */
  startOf(swarm: number): number {
    return this.#records[swarm * RECORD_WORDS + this.#fields + START];
  }

  /** Returns the number of peers in the swarm. */
  countOf(swarm: number): number {
    return this.#records[swarm * RECORD_WORDS + this.#fields + COUNT];
  }

  /** Returns the number of seeders in the swarm. They have the first slots. */
  seedersOf(swarm: number): number {
    return this.#records[swarm * RECORD_WORDS + this.#fields + SEEDERS];
  }

  /** Reads from the cache lines that `find` and the reply will need, so that they are loaded early. */
  touchRegion(swarm: number): void {
    const { words, stride } = this;
    const start = this.startOf(swarm) * stride;
    const end = start + Math.min(this.countOf(swarm), SCANNED_PEERS) * stride;
    let sum = 0;
    for (let word = start; word < end; word += WORDS_OF_A_CACHE_LINE) sum ^= words[word];
    this.touched ^= sum;
  }

  /** Returns the slot of the peer with this address, or -1. */
  find(swarm: number, words: Uint16Array, at: number): number {
    if (this.#orderOf(swarm) > SCANNED_ORDER) {
      return this.#indexes.get(swarm)?.find(words, at) ?? this.#tables.find(swarm, words, at);
    }
    const count = this.countOf(swarm);
    return this.stride === 3 ? this.#scan3(swarm, count, words, at) : this.#scan9(swarm, count, words, at);
  }

  /** Returns the number of peers in all swarms from this source. The result may be slightly too high. */
  countFrom(source: number): number {
    return this.#sources.countOf(source);
  }

  /** Does the same for a site. */
  countFromSite(site: number): number {
    return this.#sites.countOf(site);
  }

  /** Returns the number of peers in the swarm from this source. The result may be slightly too high. */
  countInSwarmFrom(swarm: number, source: number): number {
    const index = this.#indexOf(swarm);
    if (index !== undefined) return index.countFrom(source);
    let count = 0;
    for (let slot = this.countOf(swarm) - 1; slot >= 0; slot--) if (this.#sourceOf(swarm, slot) === source) count++;
    return count;
  }

  /** Adds a peer that is not in the swarm. Returns false if there is no room. */
  add(swarm: number, words: Uint16Array, at: number, seeder: boolean, seen: number): boolean {
    this.#mark(swarm);
    const count = this.countOf(swarm);
    if (!this.#makeRoom(swarm, count + 1)) return false;
    const start = this.startOf(swarm);
    const { stride } = this;
    let slot = count;
    if (seeder) {
      // Move the first leecher to the end to make room.
      slot = this.seedersOf(swarm);
      this.#addSeeders(swarm, 1);
      this.#move(swarm, slot, count);
    }
    const to = (start + slot) * stride;
    for (let word = 0; word < stride; word++) this.words[to + word] = words[at + word];
    this.seen[start + slot] = seen;
    const oldest = swarm * RECORD_WORDS + OLDEST;
    if (seen < this.#records[oldest]) this.#records[oldest] = seen;
    this.#setCount(swarm, count + 1);
    this.peers++;
    this.#countSource(words, at, 1);
    const index = this.#indexOf(swarm);
    if (index !== undefined) index.add(slot);
    else if (count + 1 > SCANNED_PEERS) this.#indexes.set(swarm, new SlotIndex(this, this.#tables, swarm));
    return true;
  }

  remove(swarm: number, slot: number): void {
    this.#mark(swarm);
    this.#countSource(this.words, (this.startOf(swarm) + slot) * this.stride, -1);
    this.#indexOf(swarm)?.remove(slot);
    let hole = slot;
    const last = this.countOf(swarm) - 1;
    if (hole < this.seedersOf(swarm)) {
      this.#addSeeders(swarm, -1);
      const lastSeeder = this.seedersOf(swarm);
      this.#move(swarm, lastSeeder, hole);
      hole = lastSeeder;
    }
    this.#move(swarm, last, hole);
    this.#setCount(swarm, last);
    this.peers--;
    this.#giveBack(swarm, last);
  }

  /** Removes all peers. The caller must also clear the swarms. Keeps the memory for later peers. */
  clear(): void {
    this.#regions.clear();
    this.#indexes.clear();
    this.#tables.clear();
    this.#sources.clear();
    this.#sites.clear();
    this.peers = 0;
    this.allSeeders = 0;
  }

  /** Copies the addresses in the first `count` of these slots. */
  copy(swarm: number, slots: Int32Array, count: number, out: Uint16Array, at: number): void {
    const { words, stride } = this;
    const start = this.startOf(swarm);
    // Each pass copies three words of every peer, so IPv4 needs only one. A short loop for each peer is much slower.
    for (let word = 0; word < stride; word += 3) {
      for (let peer = 0; peer < count; peer++) {
        const from = (start + slots[peer]) * stride + word;
        const to = at + peer * stride + word;
        out[to] = words[from];
        out[to + 1] = words[from + 1];
        out[to + 2] = words[from + 2];
      }
    }
  }

  /** Returns when a peer was last seen, in seconds of cluster time. */
  seenOf(swarm: number, slot: number): number {
    return this.seen[this.startOf(swarm) + slot];
  }

  /** Changes that time without the table's hashes. */
  renew(swarm: number, slot: number, seen: number): void {
    this.seen[this.startOf(swarm) + slot] = seen;
  }

  isSeeder(swarm: number, slot: number): boolean {
    return slot < this.seedersOf(swarm);
  }

  /** Changes a seeder to a leecher or the reverse, and returns its new slot. */
  changeSides(swarm: number, slot: number): number {
    this.#mark(swarm);
    const toSeeder = slot >= this.seedersOf(swarm);
    const border = toSeeder ? this.seedersOf(swarm) : this.seedersOf(swarm) - 1;
    this.#addSeeders(swarm, toSeeder ? 1 : -1);
    this.#swap(swarm, slot, border);
    return border;
  }

  /** Warns other threads of a change to the swarm. */
  #mark(swarm: number): void {
    this.#memory.stamps.mark(this.#records[swarm * RECORD_WORDS]);
  }

  #indexOf(swarm: number): SlotIndex | undefined {
    return this.#orderOf(swarm) > SCANNED_ORDER ? this.#indexes.get(swarm) : undefined;
  }

  #countSource(words: Uint16Array, at: number, change: 1 | -1): void {
    this.#sources.add(sourceKey(words, at, this.stride), change);
    if (this.stride === 9) this.#sites.add(siteKey(words, at), change);
  }

  #sourceOf(swarm: number, slot: number): number {
    return sourceKey(this.words, (this.startOf(swarm) + slot) * this.stride, this.stride);
  }

  #setCount(swarm: number, count: number): void {
    this.#records[swarm * RECORD_WORDS + this.#fields + COUNT] = count;
  }

  #addSeeders(swarm: number, change: 1 | -1): void {
    this.#records[swarm * RECORD_WORDS + this.#fields + SEEDERS] += change;
    this.allSeeders += change;
  }

  #orderOf(swarm: number): number {
    return (this.#records[swarm * RECORD_WORDS + ORDERS] >>> this.#orderShift) & 0xff;
  }

  #setOrder(swarm: number, order: number): void {
    const at = swarm * RECORD_WORDS + ORDERS;
    this.#records[at] = (this.#records[at] & ~(0xff << this.#orderShift)) | (order << this.#orderShift);
  }

  #makeRoom(swarm: number, count: number): boolean {
    const order = this.#orderOf(swarm);
    if (order !== 0 && count <= 1 << order) return true;
    const wanted = RegionAllocator.orderFor(count);
    const start = this.#regions.allocate(wanted, swarm);
    if (start < 0) return false;
    const old = this.startOf(swarm);
    this.#moveRegion(swarm, start);
    if (order !== 0) this.#regions.free(old, order);
    this.#setOrder(swarm, wanted);
    return true;
  }

  /** Frees the upper half of a region that is four times too large, and all of an empty one. */
  #giveBack(swarm: number, count: number): void {
    const order = this.#orderOf(swarm);
    if (count === 0) {
      this.#regions.free(this.startOf(swarm), order);
      this.#setOrder(swarm, 0);
    } else if (order > SMALLEST_ORDER && count <= 1 << (order - 2)) {
      this.#setOrder(swarm, order - 1);
      this.#regions.free(this.startOf(swarm) + 2 ** (order - 1), order - 1);
      if (order - 1 !== SCANNED_ORDER) return;
      this.#indexes.get(swarm)?.close();
      this.#indexes.delete(swarm);
    }
  }

  #moveRegion(swarm: number, start: number): void {
    this.#mark(swarm);
    const { room } = this.#regions;
    if (room > this.seen.length) {
      this.#memory.grow(this.words, room * this.stride);
      this.#memory.grow(this.seen, room);
    }
    const from = this.startOf(swarm);
    const count = this.countOf(swarm);
    if (count > 0) {
      this.words.copyWithin(start * this.stride, from * this.stride, (from + count) * this.stride);
      this.seen.copyWithin(start, from, from + count);
    }
    this.#records[swarm * RECORD_WORDS + this.#fields + START] = start;
    this.#indexOf(swarm)?.publish();
  }

  #move(swarm: number, from: number, to: number): void {
    if (from === to || from >= this.countOf(swarm)) return;
    this.#indexOf(swarm)?.move(from, to);
    const start = this.startOf(swarm);
    const { stride } = this;
    const source = (start + from) * stride;
    const target = (start + to) * stride;
    for (let word = 0; word < stride; word++) this.words[target + word] = this.words[source + word];
    this.seen[start + to] = this.seen[start + from];
  }

  #swap(swarm: number, a: number, b: number): void {
    if (a === b) return;
    this.#indexOf(swarm)?.swap(a, b);
    const start = this.startOf(swarm);
    const { stride, words, seen } = this;
    for (let word = 0; word < stride; word++) {
      const one = (start + a) * stride + word;
      const other = (start + b) * stride + word;
      const kept = words[one];
      words[one] = words[other];
      words[other] = kept;
    }
    const kept = seen[start + a];
    seen[start + a] = seen[start + b];
    seen[start + b] = kept;
  }

  #scan3(swarm: number, count: number, words: Uint16Array, at: number): number {
    const own = this.words;
    const first = this.startOf(swarm) * 3;
    const end = first + count * 3;
    const high = words[at];
    const low = words[at + 1];
    const port = words[at + 2];
    // Compare the port first, since it is the part most likely to differ.
    for (let p = first; p < end; p += 3) {
      if (own[p + 2] === port && own[p + 1] === low && own[p] === high) return (p - first) / 3;
    }
    return -1;
  }

  #scan9(swarm: number, count: number, words: Uint16Array, at: number): number {
    const start = this.startOf(swarm);
    for (let slot = 0; slot < count; slot++) if (this.equals(start + slot, words, at)) return slot;
    return -1;
  }

  /** Returns true if the peer at this position of the arena has this address. */
  equals(position: number, words: Uint16Array, at: number): boolean {
    const own = this.words;
    const from = position * this.stride;
    for (let word = this.stride - 1; word >= 0; word--) if (own[from + word] !== words[at + word]) return false;
    return true;
  }
}

const WORDS_OF_A_CACHE_LINE = 32;

/** Counts of sources take 128 KB and are off by about a hundred with eight million peers. */
const SOURCE_BITS = 14;

const SCANNED_ORDER = RegionAllocator.orderFor(SCANNED_PEERS);
