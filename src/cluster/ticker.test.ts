import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { REST_AFTER_MS, RESTING_TICK_MS, Ticker } from './ticker.ts';

const TICK_MS = 10;

/** Returns a function that lets time pass and counts the ticks in it. */
function start(t: TestContext, isAlone: () => boolean, onTick: (ticker: Ticker) => void = () => {}) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  let ticks = 0;
  const tick = () => {
    ticks++;
    onTick(ticker);
  };
  const ticker = new Ticker(TICK_MS, tick, isAlone);
  return (ms: number) => {
    ticks = 0;
    for (let passed = 0; passed < ms; passed += TICK_MS) t.mock.timers.tick(TICK_MS);
    return ticks;
  };
}

test('rests after a second alone, and ticks quickly again once another instance is there', (t) => {
  let isAlone = true;
  const ticksIn = start(t, () => isAlone);
  assert.equal(ticksIn(REST_AFTER_MS), REST_AFTER_MS / TICK_MS);
  assert.equal(ticksIn(5_000), 5_000 / RESTING_TICK_MS);
  isAlone = false;
  assert.equal(ticksIn(RESTING_TICK_MS), 1);
  assert.equal(ticksIn(5_000), 5_000 / TICK_MS);
});

test('stays closed if the tick that changes the interval closes it', (t) => {
  const ticksIn = start(
    t,
    () => true,
    (ticker) => ticker.intervalMs === RESTING_TICK_MS && ticker.close(),
  );
  ticksIn(REST_AFTER_MS);
  assert.equal(ticksIn(5_000), 0);
});
