import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LazyMap, LazySet } from './lazy-collections.ts';

/** Returns every sequence of four of these steps. */
function sequences<Step>(steps: readonly Step[]): Step[][] {
  return steps.flatMap((a) => steps.flatMap((b) => steps.flatMap((c) => steps.map((d) => [a, b, c, d]))));
}

test('a lazy set gives the same answers as a Set', () => {
  type Either = Set<number> | LazySet<number>;
  const steps: ((set: Either) => unknown)[] = [
    (set) => void set.add(1),
    (set) => void set.add(2),
    (set) => set.delete(1),
    (set) => set.clear(),
  ];
  const look = (set: Either) => [set.size, set.has(1), [...set], [...set.values()]];
  for (const sequence of sequences(steps)) {
    const run = (set: Either) => [look(set), ...sequence.map((step) => [step(set), look(set)])];
    assert.deepEqual(run(new LazySet()), run(new Set()));
  }
});

test('a lazy map gives the same answers as a Map', () => {
  type Either = Map<number, string> | LazyMap<number, string>;
  const steps: ((map: Either) => unknown)[] = [
    (map) => void map.set(1, 'a'),
    (map) => void map.set(1, 'b'),
    (map) => void map.set(2, 'c'),
    (map) => map.delete(1),
  ];
  const look = (map: Either) => [map.size, map.has(1), map.get(1), [...map], [...map.keys()], [...map.values()]];
  for (const sequence of sequences(steps)) {
    const run = (map: Either) => [look(map), ...sequence.map((step) => [step(map), look(map)])];
    assert.deepEqual(run(new LazyMap()), run(new Map()));
  }
});
