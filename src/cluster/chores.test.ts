import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Alarm } from './alarm.ts';
import { Chores, LATEST_CHORES_MS } from './chores.ts';

/** Returns a function that lets milliseconds pass. */
function controlClock(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  t.mock.method(performance, 'now', () => Date.now());
  return (ms: number) => {
    for (let passed = 0; passed < ms; passed++) t.mock.timers.tick(1);
  };
}

test('all chores share one wake-up, until they are removed', (t) => {
  const pass = controlClock(t);
  const chores = new Chores();
  const times: number[] = [];
  const removeFirst = chores.add(() => times.push(Date.now()));
  pass(30);
  const removeSecond = chores.add(() => times.push(Date.now()));
  pass(100);
  removeFirst();
  pass(100);
  removeSecond();
  pass(500);
  assert.deepEqual(times, [LATEST_CHORES_MS, LATEST_CHORES_MS, 2 * LATEST_CHORES_MS]);
});

test('chores fall into step with heartbeats', (t) => {
  const pass = controlClock(t);
  for (let offsetMs = 0; offsetMs < 50; offsetMs += 7) {
    const chores = new Chores();
    let cause = 'timer';
    const causes: string[] = [];
    const remove = chores.add(() => causes.push(cause));
    pass(offsetMs);
    for (let heartbeat = 0; heartbeat < 60; heartbeat++) {
      if (heartbeat === 40) causes.length = 0;
      cause = 'timer';
      pass(51);
      cause = 'heartbeat';
      chores.runIfNearlyDue();
    }
    remove();
    assert.deepEqual(causes, Array(10).fill('heartbeat'));
  }
});

test('an alarm rings for the earliest deadline, and leaves distant ones to the chores', (t) => {
  const pass = controlClock(t);
  const times: number[] = [];
  const alarm = new Alarm(() => times.push(Date.now()));
  for (const deadline of [50, 15, 70]) alarm.setFor(deadline, 0);
  pass(100);
  alarm.setFor(400, 100);
  pass(400);
  alarm.setFor(510, 500);
  alarm.close();
  alarm.setFor(505, 500);
  pass(100);
  assert.deepEqual(times, [16]);
});
