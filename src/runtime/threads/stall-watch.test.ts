import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { STALL_TURN_MS, StallWatch } from './stall-watch.ts';

function watched(t: TestContext) {
  const clock = { now: 0 };
  t.mock.method(performance, 'now', () => clock.now);
  const watch = new StallWatch();
  const run = (turns: number) => {
    for (let turn = 0; turn < turns; turn++) {
      clock.now += STALL_TURN_MS;
      watch.turn();
    }
  };
  return { clock, watch, run };
}

test('neither the time before the first turn nor a short pause is a stall', (t) => {
  const { clock, watch, run } = watched(t);
  clock.now += 60_000;
  run(1);
  clock.now += 700;
  run(1);
  assert.deepEqual([watch.delayMs(), watch.delayMs(0), watch.lastStall], [0, 0, 0]);
});

test('a stall delays what was read before it, and what is read until the thread has caught up', (t) => {
  const { clock, watch, run } = watched(t);
  run(1);
  const before = clock.now;
  clock.now += 3_000;
  assert.equal(watch.delayMs(), 3_000, 'a socket may be read before the timer fires');
  run(2);
  assert.equal(watch.delayMs(), 3_000);
  run(1);
  assert.deepEqual([watch.delayMs(), watch.delayMs(before)], [0, 3_000]);
});

test('stalls add up, but not without end if each turn is one', (t) => {
  const { clock, watch } = watched(t);
  watch.turn();
  const delays = Array.from({ length: 20 }, () => {
    clock.now += 1_500;
    watch.turn();
    return watch.delayMs();
  });
  assert.deepEqual([delays[0], delays[1], delays[19]], [1_500, 3_000, 3_000]);
});
