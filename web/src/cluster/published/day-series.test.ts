import assert from 'node:assert/strict';
import { test } from 'node:test';
import { daySeries, firstDayOf } from './day-series.ts';

const NOW = Date.parse('2027-01-31T23:59:00Z');
const row = (day, downloads) => ({ sha1: '', name: '', day, downloads });

test('a chart has every day from the first download until today, and zero for those without one', () => {
  const [times, counts] = daySeries([row('2027-01-01', 5), row('2027-01-03', 2)], NOW);
  assert.deepEqual([times[0], times.at(-1)], [Date.parse('2027-01-01') / 1_000, Date.parse('2027-01-31') / 1_000]);
  assert.deepEqual(counts, [5, 0, 2, ...Array(28).fill(0)]);
});

test("a chart keeps the downloads of a day that has not begun by the reader's clock", () => {
  assert.deepEqual(daySeries([row('2027-02-01', 1)], NOW)[1], [...Array(13).fill(0), 1]);
});

test('a chart covers a year at most', () => {
  assert.equal(firstDayOf(NOW), '2026-02-01');
});
