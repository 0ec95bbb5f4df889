import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { TrackerTiers } from './tracker-tiers.ts';

const tiersOf = (...sizes: number[]) =>
  sizes.map((size, tier) => Array.from({ length: size }, (_, i) => `${tier}.${i}`));

test('keeps the order of tiers and shuffles each one', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.nat({ max: 8 }), { maxLength: 6 }),
      fc.iterator(fc.nat({ max: 999 }), { minLength: Infinity }),
      (sizes, draws) => {
        const tiers = tiersOf(...sizes);
        const order = new TrackerTiers(tiers, () => draws.next().value / 1000).inOrder();
        const numbers = order.map((tracker) => Number.parseInt(tracker, 10));
        assert.deepEqual(
          numbers,
          numbers.toSorted((a, b) => a - b),
        );
        assert.deepEqual(order.toSorted(), tiers.flat().toSorted());
      },
    ),
  );
});

test('shuffles a tier into every order equally often', () => {
  const seen = new Map<string, number>();
  const draws = 6_000;
  for (let i = 0; i < draws; i++) {
    const order = new TrackerTiers(tiersOf(3), Math.random).inOrder().join();
    seen.set(order, (seen.get(order) ?? 0) + 1);
  }
  assert.equal(seen.size, 6);
  // Allow six standard deviations of a fair shuffle, 29 each.
  for (const times of seen.values()) assert.ok(Math.abs(times - draws / 6) < 6 * 29, `${[...seen]}`);
});

test('moves a tracker that replies to the front of its tier and keeps the order of the others', () => {
  const tiers = new TrackerTiers(
    [
      ['a', 'b', 'c'],
      ['d', 'e'],
    ],
    () => 0.999,
  );
  assert.deepEqual(tiers.inOrder(), ['a', 'b', 'c', 'd', 'e']);
  tiers.answered('c');
  tiers.answered('e');
  assert.deepEqual(tiers.inOrder(), ['c', 'a', 'b', 'e', 'd']);
  tiers.answered('x');
  assert.deepEqual(tiers.inOrder(), ['c', 'a', 'b', 'e', 'd']);
});
