import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TURN_MS, TurnPace } from './turn-pace.ts';

const CONNECTIONS = 1_000;

/** Runs a thread that gets a connection every `gapMs`, and needs `costMs` for each. */
function run(gapMs: number, costMs: number) {
  const pace = new TurnPace();
  const rests: number[] = [];
  let now = 0;
  for (let served = 0; served < CONNECTIONS;) {
    now = Math.max(now, served * gapMs);
    const arrived = Math.min(CONNECTIONS, Math.floor(now / gapMs) + 1);
    for (; served < arrived; served++) {
      pace.noteHandshake(now);
      now += costMs;
    }
    rests.push(pace.restMs(now));
    now += rests.at(-1)!;
  }
  return { turns: rests.length, longestRestMs: Math.max(...rests), ms: now };
}

test('under steady load, connections share turns, and none waits longer than one turn', () => {
  const { turns, longestRestMs } = run(TURN_MS / 5, 0.5);
  assert.ok(turns < CONNECTIONS / 4, `${turns} turns`);
  assert.ok(longestRestMs <= TURN_MS);
});

test('a thread that can only just keep up loses no capacity', () => {
  assert.ok(run(1, 1).ms <= CONNECTIONS + 2 * TURN_MS);
});

test('the steps of a rare connection follow each other without a rest, also after a burst', () => {
  const pace = new TurnPace();
  for (let burst = 0; burst < 100; burst++) pace.noteHandshake(0);
  for (let now = 20 * TURN_MS; now < 100 * TURN_MS; now += 2 * TURN_MS) {
    pace.noteHandshake(now);
    assert.deepEqual([pace.restMs(now + 1), pace.restMs(now + 2)], [0, 0]);
  }
});
