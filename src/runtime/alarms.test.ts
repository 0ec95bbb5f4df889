import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Alarms } from './alarms.ts';
import { testScope } from './testing/test-scope.ts';

test('alarms share one timer, ring in order and never early, and not at all once cancelled', (t) => {
  const { scope, clock } = testScope(t);
  const alarms = new Alarms(scope);
  const times = Array.from({ length: 300 }, (_, i) => 0.5 + ((i * 7) % 30));
  const rung: number[] = [];
  const cancels = times.map((atMs) => alarms.set(atMs, () => rung.push(clock.now() >= atMs ? atMs : -1)));
  const cancelLate = [alarms.set(2 ** 40, assert.fail), alarms.set(Number.POSITIVE_INFINITY, assert.fail)];
  assert.equal(clock.pendingTimers, 1);
  for (const [i, cancel] of cancels.entries()) if (i % 4 === 0) cancel();
  clock.tick(30);
  assert.deepEqual(
    rung,
    times.filter((_, i) => i % 4 !== 0).sort((a, b) => a - b),
  );
  for (const cancel of [...cancels, ...cancelLate]) cancel();
  assert.equal(clock.pendingTimers, 0);
});

test('alarms with the same time ring in the order in which they were set', (t) => {
  const { scope, clock } = testScope(t);
  const alarms = new Alarms(scope);
  const all = Array.from({ length: 100 }, (_, i) => i);
  const rung: number[] = [];
  for (const i of all) alarms.set(1 + (i % 3), () => rung.push(i));
  clock.tick(3);
  assert.deepEqual(
    rung,
    all.toSorted((a, b) => (a % 3) - (b % 3)),
  );
});

test('an alarm that is due does not ring if an earlier one cancels it or closes the scope', (t) => {
  const { scope, clock } = testScope(t);
  const alarms = new Alarms(scope);
  alarms.set(0.1, alarms.set(0.2, assert.fail));
  alarms.set(0.3, () => void scope.close());
  for (const atMs of [0.4, 100]) alarms.set(atMs, assert.fail);
  clock.tick(1);
  assert.equal(clock.pendingTimers, 0);
});
