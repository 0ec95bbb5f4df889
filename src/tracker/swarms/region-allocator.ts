import { grow, roomFor } from './growing-array.ts';
import { TableMemory } from './table-memory.ts';

/**
 * A buddy allocator for regions of 2^order units in one arena. The peers of a swarm are stored in one region. A freed region is
 * merged with its free neighbour, so that the space of many small regions can be reused for large ones when swarms grow.
 *
 * If the free space is in pieces that are too small, `allocate` moves other regions to join some of them. It prefers that to
 * growing once a share of the arena is free. It never moves all regions together, because clients wait meanwhile.
 *
 * It only manages positions. The arrays themselves belong to the caller.
 */
export class RegionAllocator {
  readonly #units: number;
  readonly #owners: RegionOwners;
  /** The first free region of each order, or NONE. */
  readonly #first = new Int32Array(ORDERS).fill(NONE);
  /** Links of the lists of free regions, indexed by the first granule of a region. `#next` of a region in use is its owner. */
  #next: Int32Array;
  #previous: Int32Array;
  /** Order + 1 if a free region starts at this granule, otherwise 0. */
  #freeOrder: Uint8Array;
  /** All lower units have been allocated at least once. */
  #end = 0;
  /** The size of all free regions. */
  #freeUnits = 0;

  /** @param units size of the arena */
  constructor(units: number, owners: RegionOwners, memory = new TableMemory()) {
    this.#units = units;
    this.#owners = owners;
    const granules = units >> SMALLEST_ORDER;
    // Only the writer uses these. They are shared so that other threads do not reserve them again.
    this.#next = memory.growing(Int32Array, granules);
    this.#previous = memory.growing(Int32Array, granules);
    this.#freeOrder = memory.growing(Uint8Array, granules);
  }

  /** All regions lie below this position, so the caller's arrays need no more units. It never falls. */
  get room(): number {
    return this.#freeOrder.length << SMALLEST_ORDER;
  }

  /** How many units have ever been in use, and so take memory. */
  get usedUnits(): number {
    return this.#end;
  }

  /** Returns the order of the smallest region that holds `units`. */
  static orderFor(units: number): number {
    return units <= 1 << SMALLEST_ORDER ? SMALLEST_ORDER : 32 - Math.clz32(units - 1);
  }

  /**
   * Allocates 2^order units and returns the first one. May move regions, also one that the same owner still has.
   * @returns -1 if fewer units are free
   */
  allocate(order: number, owner: number): number {
    let start = this.#take(order);
    if (start < 0 && this.#freeUnits >= Math.max(this.#end * MOST_FREE_SHARE, 1 << order)) start = this.#join(order);
    if (start < 0) start = this.#extend(order);
    if (start < 0) start = this.#join(order);
    if (start >= 0) this.#next[start >> SMALLEST_ORDER] = owner;
    return start;
  }

  /** Frees a region, or the upper half of one. */
  free(start: number, order: number): void {
    let granule = start >> SMALLEST_ORDER;
    let joined = order;
    while (joined < ORDERS - 1) {
      const buddy = granule ^ (1 << (joined - SMALLEST_ORDER));
      if (this.#freeOrder[buddy] !== joined + 1) break;
      this.#unlink(buddy, joined);
      granule = Math.min(granule, buddy);
      joined++;
    }
    this.#link(granule, joined);
  }

  /** Frees all regions. */
  clear(): void {
    this.#first.fill(NONE);
    this.#freeOrder.fill(0, 0, this.#end >> SMALLEST_ORDER);
    this.#end = 0;
    this.#freeUnits = 0;
  }

  /** Takes 2^order units from the smallest free region that has them, or returns -1. */
  #take(order: number): number {
    let found = order;
    while (found < ORDERS && this.#first[found] === NONE) found++;
    if (found === ORDERS) return -1;
    const granule = this.#first[found];
    this.#unlink(granule, found);
    const start = granule << SMALLEST_ORDER;
    while (found > order) {
      found--;
      this.#link((start + (1 << found)) >> SMALLEST_ORDER, found);
    }
    return start;
  }

  /** Takes 2^order units from smaller free regions, or returns -1. */
  #join(order: number): number {
    let start = -1;
    while (start < 0 && this.#joinBelow(order)) start = this.#take(order);
    return start;
  }

  /** Takes 2^order units that were never allocated. If there are too few, frees the last ones for smaller regions. */
  #extend(order: number): number {
    const size = 1 << order;
    const start = Math.ceil(this.#end / size) * size;
    this.#makeRoom(start + size);
    if (start + size > this.#units) {
      this.#freeUpTo(this.#units);
      return this.#take(order);
    }
    // A region starts at a multiple of its size. The units skipped for that remain available for smaller regions.
    this.#freeUpTo(start);
    this.#end = start + size;
    return start;
  }

  #makeRoom(end: number): void {
    const granules = roomFor(end, UNITS_A_STEP, this.#units) >> SMALLEST_ORDER;
    if (granules <= this.#freeOrder.length) return;
    this.#next = grow(this.#next, granules);
    this.#previous = grow(this.#previous, granules);
    this.#freeOrder = grow(this.#freeOrder, granules);
  }

  /** Frees the units before `limit` that were never allocated. */
  #freeUpTo(limit: number): void {
    while (this.#end + (1 << SMALLEST_ORDER) <= limit) {
      let order = SMALLEST_ORDER;
      while (this.#end % 2 ** (order + 1) === 0 && this.#end + 2 ** (order + 1) <= limit) order++;
      this.free(this.#end, order);
      this.#end += 2 ** order;
    }
  }

  /**
   * Makes a larger free region from two of the same order, the largest below `limit`: moves what lies next to one of them into the
   * other and into smaller ones. Returns false if no two have the same order. All of them together are then smaller than 2^limit units.
   */
  #joinBelow(limit: number): boolean {
    let order = limit - 1;
    while (order >= SMALLEST_ORDER && (this.#first[order] === NONE || this.#next[this.#first[order]] === NONE)) order--;
    if (order < SMALLEST_ORDER) return false;
    const size = 1 << (order - SMALLEST_ORDER);
    let free = this.#first[order];
    // The last region of the arena may have no neighbour to join.
    if ((free ^ size) + size > this.#end >> SMALLEST_ORDER) free = this.#next[free];
    const neighbour = free ^ size;
    this.#unlink(free, order);
    const moved: number[] = [];
    for (let granule = neighbour; granule < neighbour + size;) {
      const isFree = this.#freeOrder[granule] !== 0;
      const found = isFree ? this.#freeOrder[granule] - 1 : this.#owners.orderOf(this.#next[granule]);
      if (isFree) this.#unlink(granule, found);
      else moved.push(this.#next[granule]);
      granule += 1 << (found - SMALLEST_ORDER);
    }
    for (const owner of moved) {
      const start = this.#take(this.#owners.orderOf(owner));
      this.#next[start >> SMALLEST_ORDER] = owner;
      this.#owners.move(owner, start);
    }
    this.free(Math.min(free, neighbour) << SMALLEST_ORDER, order + 1);
    return true;
  }

  #link(granule: number, order: number): void {
    const next = this.#first[order];
    this.#next[granule] = next;
    this.#previous[granule] = NONE;
    if (next !== NONE) this.#previous[next] = granule;
    this.#first[order] = granule;
    this.#freeOrder[granule] = order + 1;
    this.#freeUnits += 1 << order;
  }

  #unlink(granule: number, order: number): void {
    const next = this.#next[granule];
    const previous = this.#previous[granule];
    if (previous === NONE) this.#first[order] = next;
    else this.#next[previous] = next;
    if (next !== NONE) this.#previous[next] = previous;
    this.#freeOrder[granule] = 0;
    this.#freeUnits -= 1 << order;
  }
}

/** The owners of regions, by number. */
export interface RegionOwners {
  /** Returns the order of the owner's region. */
  orderOf(owner: number): number;
  /** Moves the content of the owner's region to a new region of the same order. The allocator frees the old one. */
  move(owner: number, start: number): void;
}

/** The smallest region holds four units. */
export const SMALLEST_ORDER = 2;
/** While more of the arena is free than this, it does not grow. */
const MOST_FREE_SHARE = 1 / 8;
/** The room grows by this many units at a time. */
const UNITS_A_STEP = 1 << 21;
const ORDERS = 31;
const NONE = -1;
