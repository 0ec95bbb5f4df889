import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dateOf, MAX_STARTS, TOLERANCE_MS, withStart } from './calendar.ts';

const FIRST = { term: 1, seconds: 1, unixMs: 1_800_000_000_000 };
const HOUR_MS = 3_600_000;

test('a pause of the cluster changes no earlier date', () => {
  const starts = withStart([FIRST], { term: 2, seconds: 11, unixMs: FIRST.unixMs + HOUR_MS });
  assert.equal(dateOf(starts, 10), FIRST.unixMs + 9_000);
  assert.equal(dateOf(starts, 11), FIRST.unixMs + HOUR_MS);
  assert.equal(dateOf(starts, 0), FIRST.unixMs - 1_000);
  assert.equal(dateOf([], 0), undefined);
});

test('failovers add few entries, and their small errors do not add up', () => {
  let starts = [FIRST];
  const all = [];
  for (let term = 2; term < 100; term++) {
    all.push({ term, seconds: term * 10, unixMs: FIRST.unixMs + term * 9_700 });
    starts = withStart(starts, all.at(-1));
    assert.equal(starts.at(-1), all.at(-1));
  }
  assert.ok(starts.length < 20);
  for (const { seconds, unixMs } of all) assert.ok(Math.abs(dateOf(starts, seconds) - unixMs) <= TOLERANCE_MS);
});

test('a term without batches is replaced by the next, which resumes at the same time', () => {
  const idle = withStart([FIRST], { term: 2, seconds: 11, unixMs: FIRST.unixMs + HOUR_MS });
  const next = { term: 3, seconds: 11, unixMs: FIRST.unixMs + 2 * HOUR_MS };
  assert.deepEqual(withStart(idle, next), [FIRST, next]);
});

test('the number of pauses has a limit', () => {
  let starts = [FIRST];
  for (let term = 2; term < MAX_STARTS + 10; term++) {
    starts = withStart(starts, { term, seconds: term, unixMs: FIRST.unixMs + term * HOUR_MS });
  }
  assert.equal(starts.length, MAX_STARTS);
});
