import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Quota } from './quota.ts';
import { TestClock } from './testing/test-clock.ts';

test('one source cannot use up a quota, and each period has a new one', () => {
  const clock = new TestClock();
  const periodic = new Quota({ total: 50, perSource: 10, periodMs: 5_000 }, clock);
  const single = new Quota({ total: 1 }, clock);
  const taken = (source: (i: number) => string) =>
    Array.from({ length: 100 }, (_, i) => periodic.take(source(i))).filter(Boolean).length;
  assert.deepEqual([taken(() => 'one'), taken(String), single.take()], [10, 40, true]);
  clock.tick(5_000);
  assert.deepEqual([periodic.take('one'), single.take()], [true, false]);
});
