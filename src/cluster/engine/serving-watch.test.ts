import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ServingWatch, STALLED_MS } from './serving-watch.ts';

const TURN_MS = 10;

/** Calls `look` every TURN_MS for the given time. @returns whether the thread still serves at the end */
function look(watch: ServingWatch, from: number, forMs: number, beatsAt: (now: number) => bigint): boolean {
  let serves = true;
  for (let now = from; now < from + forMs; now += TURN_MS) serves = watch.look(beatsAt(now), now);
  return serves;
}

test('notices after a second that a thread stopped counting, and notices its return', () => {
  const watch = new ServingWatch(0);
  assert.equal(
    look(watch, 0, 5_000, (now) => BigInt(1 + Math.floor(now / 250))),
    true,
  );
  assert.equal(
    look(watch, 5_000, STALLED_MS - 300, () => 20n),
    true,
  );
  assert.equal(
    look(watch, 5_700, 600, () => 20n),
    false,
  );
  assert.equal(watch.look(21n, 6_400), true);
});

test('takes no longer to notice it while the log thread ticks slowly', () => {
  const watch = new ServingWatch(0);
  for (let now = 0; now < STALLED_MS; now += 100) assert.equal(watch.look(7n, now, 100), true);
  assert.equal(watch.look(7n, STALLED_MS, 100), false);
});

test('does not judge a thread that has not started or reports that it is loading', () => {
  assert.equal(
    look(new ServingWatch(0), 0, 60_000, () => 0n),
    true,
  );
});

test('does not misjudge a process that was suspended as a whole', () => {
  const watch = new ServingWatch(0);
  watch.look(7n, 10);
  watch.look(7n, 60_000);
  assert.equal(watch.look(7n, 120_000), true);
});
