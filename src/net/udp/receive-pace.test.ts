import assert from 'node:assert/strict';
import { test } from 'node:test';
import { REST_MS, RESTING_RATES, ReceivePace } from './receive-pace.ts';

const MS = 20_000;
/** How often a polled socket is drained. */
const WAKE_MS = 0.25;

/** @param arriving returns the datagrams that arrive between two drains */
function run(arriving: (ms: number) => number) {
  const pace = new ReceivePace();
  const result = { wakes: 0, datagrams: 0 };
  for (let now = 0, pauseMs = WAKE_MS; now < MS; now += pauseMs) {
    const datagrams = arriving(pauseMs);
    result.wakes++;
    result.datagrams += datagrams;
    pauseMs = pace.drained(datagrams, now) ? REST_MS : WAKE_MS;
  }
  return result;
}

test('a steady load wakes the thread once per rest', () => {
  assert.ok(run((ms) => 30 * ms).wakes < (1.1 * MS) / REST_MS);
});

for (const rate of [RESTING_RATES.least / 2, 2 * RESTING_RATES.most]) {
  test(`${rate} datagrams per millisecond do not wait`, () => {
    assert.equal(run((ms) => rate * ms).wakes, MS / WAKE_MS);
  });
}

test('senders that wait for their replies are hardly slowed down', () => {
  assert.ok(run(() => 4).datagrams > (0.99 * 4 * MS) / WAKE_MS);
});
