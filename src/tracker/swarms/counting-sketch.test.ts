import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { CountingSketch } from './counting-sketch.ts';

const COLUMNS = 8;

test('a count is too low by no more than the average cell, and all are zero once everything is taken back', async () => {
  const change = fc.record({ key: fc.integer(), more: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 200 }), (changes) => {
      const sketch = new CountingSketch(Math.log2(COLUMNS));
      const counts = new Map<number, number>();
      for (const { key, more } of changes) {
        const known = counts.get(key) ?? 0;
        if (!more && known === 0) continue;
        counts.set(key, known + (more ? 1 : -1));
        sketch.add(key, more ? 1 : -1);
      }
      const total = [...counts.values()].reduce((sum, count) => sum + count, 0);
      for (const [key, count] of counts) assert.ok(sketch.countOf(key) >= count - total / COLUMNS);
      for (const [key, count] of counts) sketch.add(key, -count);
      for (const key of counts.keys()) assert.equal(sketch.countOf(key), 0);
    }),
  );
});

test('among a million keys with a count of one, a frequent key has a high count and a new key a low one', () => {
  const sketch = new CountingSketch(14);
  const randomKey = () => randomInt(2 ** 32) | 0;
  for (let i = 0; i < 1_000_000; i++) sketch.add(randomKey(), 1);
  const often = randomKey();
  sketch.add(often, 5_000);
  assert.ok(Math.abs(sketch.countOf(often) - 5_000) < 100);
  const counts = Array.from({ length: 1_000 }, () => sketch.countOf(randomKey()));
  assert.ok(counts.filter((count) => count < 100).length > 990);
});
