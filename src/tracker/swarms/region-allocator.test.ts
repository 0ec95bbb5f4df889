import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { RegionAllocator, SMALLEST_ORDER } from './region-allocator.ts';

/** Not a power of two, and not a multiple of the smallest region. */
const UNITS = 1_374;

/** An allocator whose regions have the numbers of their owners as content. */
class Arena {
  readonly content = new Int32Array(UNITS).fill(-1);
  readonly regions = new Map<number, { start: number; order: number }>();
  moved = 0;
  readonly #allocator = new RegionAllocator(UNITS, {
    orderOf: (owner) => this.#regionOf(owner).order,
    move: (owner, start) => {
      const region = this.#regionOf(owner);
      this.moved += 2 ** region.order;
      this.content.copyWithin(start, region.start, region.start + 2 ** region.order);
      region.start = start;
    },
  });
  #next = 0;

  get free(): number {
    return [...this.regions.values()].reduce((free, { order }) => free - 2 ** order, UNITS);
  }

  get used(): number {
    return this.#allocator.usedUnits;
  }

  allocate(order: number): boolean {
    const owner = this.#next++;
    const start = this.#allocator.allocate(order, owner);
    if (start < 0) return false;
    assert.equal(start % 2 ** order, 0);
    assert.ok(start + 2 ** order <= UNITS);
    this.content.fill(owner, start, start + 2 ** order);
    this.regions.set(owner, { start, order });
    return true;
  }

  release(owner: number): void {
    const { start, order } = this.#regionOf(owner);
    this.#allocator.free(start, order);
    this.regions.delete(owner);
  }

  halve(owner: number): void {
    const { start, order } = this.#regionOf(owner);
    if (order === SMALLEST_ORDER) return;
    this.regions.set(owner, { start, order: order - 1 });
    this.#allocator.free(start + 2 ** (order - 1), order - 1);
  }

  check(): void {
    for (const [owner, { start, order }] of this.regions) {
      const content = this.content.subarray(start, start + 2 ** order);
      assert.ok(content.every((each) => each === owner));
    }
  }

  #regionOf(owner: number): { start: number; order: number } {
    const region = this.regions.get(owner);
    assert.ok(region);
    return region;
  }
}

test('a region is found whenever enough units are free, and no region loses its content', async () => {
  const step = fc.record({ order: fc.integer({ min: SMALLEST_ORDER, max: 8 }), at: fc.nat(), free: fc.nat(5) });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 400, size: 'max' }), (steps) => {
      const arena = new Arena();
      for (const { order, at, free } of steps) {
        const owner = [...arena.regions.keys()][at % arena.regions.size];
        if (free === 0 && owner !== undefined) arena.release(owner);
        else if (free === 1 && owner !== undefined) arena.halve(owner);
        else assert.equal(arena.free >= 2 ** order, arena.allocate(order));
      }
      arena.check();
    }),
  );
});

test('the units before and after regions of another size are used', () => {
  const arena = new Arena();
  assert.ok(arena.allocate(SMALLEST_ORDER));
  assert.ok(arena.allocate(8));
  while (arena.allocate(SMALLEST_ORDER));
  assert.equal(arena.free, UNITS % 2 ** SMALLEST_ORDER);
  assert.equal(arena.moved, 0);
});

test('a region moves about as much as it needs, however small the free pieces are', () => {
  const arena = new Arena();
  while (arena.allocate(SMALLEST_ORDER));
  for (const [owner, { start }] of arena.regions) if (start % 2 ** (SMALLEST_ORDER + 1) === 0) arena.release(owner);
  for (const order of [SMALLEST_ORDER + 1, SMALLEST_ORDER + 2, SMALLEST_ORDER + 3]) {
    arena.moved = 0;
    assert.ok(arena.allocate(order));
    assert.ok(arena.moved <= 2 ** (order + 1), `${arena.moved} units for ${2 ** order}`);
  }
  arena.check();
});

test('an arena with many small gaps does not grow for larger regions', () => {
  const arena = new Arena();
  for (let region = 0; region < 128; region++) arena.allocate(SMALLEST_ORDER);
  const { used } = arena;
  for (const owner of arena.regions.keys()) if (owner % 2 === 0) arena.release(owner);
  for (const order of [7, 6]) assert.ok(arena.allocate(order));
  assert.equal(arena.used, used);
  arena.check();
});

test('the order for a number of units is the smallest that holds them', () => {
  for (let units = 1; units <= 70; units++) {
    const order = RegionAllocator.orderFor(units);
    assert.ok(2 ** order >= units);
    assert.ok(order === SMALLEST_ORDER || 2 ** (order - 1) < units);
  }
});
