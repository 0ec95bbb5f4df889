import { CountingSketch, MAX_BITS } from './counting-sketch.ts';
import { RegionAllocator } from './region-allocator.ts';
import type { IndexedPeers, SlotTables } from './slot-tables.ts';
import { sourceKey } from './source-key.ts';

/**
 * Finds the slots of peers in one large swarm, and counts its peers from each source.
 *
 * The hash table is at most half full. When it grows, each new peer moves a few entries from the old table to the new one, because
 * moving a million in one step would stop all replies for a second. Meanwhile every peer is in exactly one of the two.
 */
export class SlotIndex {
  readonly #store: IndexedPeers;
  readonly #tables: SlotTables;
  readonly #swarm: number;
  #table: Table;
  #old: Table | undefined;
  /** The places of the old table before this one are empty. */
  #emptied = 0;
  #used = 0;

  constructor(store: IndexedPeers, tables: SlotTables, swarm: number) {
    this.#store = store;
    this.#tables = tables;
    this.#swarm = swarm;
    const count = store.countOf(swarm);
    this.#table = this.#newTable(2 ** RegionAllocator.orderFor(count * 4));
    for (let slot = 0; slot < count; slot++) this.add(slot);
    this.publish();
  }

  /** Tells other threads where the tables are. Call this when the swarm's region has moved. */
  publish(): void {
    this.#tables.publish(this.#swarm, this.#table.entries, this.#old?.entries);
  }

  /** Frees the tables. */
  close(): void {
    this.#tables.free(this.#table.entries);
    if (this.#old !== undefined) this.#tables.free(this.#old.entries);
  }

  find(words: Uint16Array, at: number): number {
    const hash = this.#tables.hashOf(words, at);
    const slot = this.#findIn(this.#table, hash, words, at);
    return slot >= 0 || this.#old === undefined ? slot : this.#findIn(this.#old, hash, words, at);
  }

  /** Returns the number of peers from this source. The result may be slightly too high. */
  countFrom(source: number): number {
    return this.#table.sources.countOf(source) + (this.#old?.sources.countOf(source) ?? 0);
  }

  /** Returns how many entries of its table `find` reads until it reaches the peer in the slot. */
  probesTo(slot: number): number {
    const table = this.#tableOf(slot);
    return ((this.#placeIn(table, slot) - this.#hashOfSlot(slot)) & (table.entries.length - 1)) + 1;
  }

  /** Adds the peer in the slot to the index. */
  add(slot: number): void {
    if ((this.#used + 1) * 2 > this.#table.entries.length) {
      this.#old = this.#table;
      this.#emptied = 0;
      this.#table = this.#newTable(this.#old.entries.length * 2);
      this.publish();
    }
    if (this.#old !== undefined) this.#moveSome(this.#old);
    this.#used++;
    this.#enter(slot);
  }

  /** Removes the peer in the slot from the index. */
  remove(slot: number): void {
    const table = this.#tableOf(slot);
    const { entries } = table;
    const mask = entries.length - 1;
    let hole = this.#placeIn(table, slot);
    for (let place = (hole + 1) & mask; entries[place] !== 0; place = (place + 1) & mask) {
      const home = this.#hashOfSlot(entries[place] - 1) & mask;
      if (((place - home) & mask) < ((place - hole) & mask)) continue;
      entries[hole] = entries[place];
      hole = place;
    }
    entries[hole] = 0;
    this.#used--;
    table.sources.add(this.#sourceOf(slot), -1);
  }

  /** Call this before the peer in `from` is copied to `to`. The peer in `to` must already be removed or indexed elsewhere. */
  move(from: number, to: number): void {
    const table = this.#tableOf(from);
    table.entries[this.#placeIn(table, from)] = to + 1;
  }

  /** Call this before the peers in both slots are swapped. */
  swap(a: number, b: number): void {
    const tableOfB = this.#tableOf(b);
    const placeOfB = this.#placeIn(tableOfB, b);
    this.move(a, b);
    tableOfB.entries[placeOfB] = a + 1;
  }

  #findIn({ entries }: Table, hash: number, words: Uint16Array, at: number): number {
    return this.#tables.findIn(entries, 0, entries.length, hash, this.#store.startOf(this.#swarm), words, at);
  }

  #tableOf(slot: number): Table {
    return this.#old !== undefined && this.#placeIn(this.#old, slot) >= 0 ? this.#old : this.#table;
  }

  /** Returns the place of the slot's entry, or -1. */
  #placeIn({ entries }: Table, slot: number): number {
    const mask = entries.length - 1;
    for (let place = this.#hashOfSlot(slot) & mask; entries[place] !== 0; place = (place + 1) & mask) {
      if (entries[place] === slot + 1) return place;
    }
    return -1;
  }

  #moveSome({ entries, sources }: Table): void {
    const end = this.#emptied + (entries.length <= MOVED_AT_ONCE ? entries.length : PLACES_A_PEER);
    let place = this.#emptied;
    // Stop only at an empty place. The rest of a run of entries could not be found without its start.
    for (; place < entries.length && (place < end || entries[place] !== 0); place++) {
      if (entries[place] === 0) continue;
      const slot = entries[place] - 1;
      entries[place] = 0;
      sources.add(this.#sourceOf(slot), -1);
      this.#enter(slot);
    }
    this.#emptied = place;
    if (place < entries.length) return;
    this.#old = undefined;
    this.#tables.free(entries);
    this.publish();
  }

  #enter(slot: number): void {
    const { entries, sources } = this.#table;
    const mask = entries.length - 1;
    let place = this.#hashOfSlot(slot) & mask;
    while (entries[place] !== 0) place = (place + 1) & mask;
    entries[place] = slot + 1;
    sources.add(this.#sourceOf(slot), 1);
  }

  #sourceOf(slot: number): number {
    const { words, stride } = this.#store;
    return sourceKey(words, (this.#store.startOf(this.#swarm) + slot) * stride, stride);
  }

  #hashOfSlot(slot: number): number {
    const store = this.#store;
    return this.#tables.hashOf(store.words, (store.startOf(this.#swarm) + slot) * store.stride);
  }

  #newTable(places: number): Table {
    const sources = new CountingSketch(Math.min(Math.log2(places / ENTRIES_A_COLUMN), MAX_BITS));
    return { entries: this.#tables.allocate(places), sources };
  }
}

/** A hash table with open addressing. */
interface Table {
  /** Slot + 1, or 0 in an empty place. */
  readonly entries: Int32Array;
  readonly sources: CountingSketch;
}

/** Table entries per column of the sketch. Two to four peers share a cell on average, since the table is at most half full. */
const ENTRIES_A_COLUMN = 8;
/** An old table with at most this many places is emptied in one step. */
const MOVED_AT_ONCE = 4_096;
/** Places of a larger one that each new peer empties. Two would just finish before the table grows again. */
const PLACES_A_PEER = 8;
