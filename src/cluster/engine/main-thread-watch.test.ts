import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CHORES_MS } from '../chores.ts';
import { MAIN_HANGS_MS, MAIN_RECOVERY_MS, MainThreadWatch } from './main-thread-watch.ts';

/** A log thread that sends a status in each round of chores. */
class Rounds {
  readonly watch = new MainThreadWatch(0);
  beats = 1n;
  now = 0;

  /** Returns whether the main thread counts as hanging after `ms`. */
  pass(ms: number, mainThread: 'runs' | 'hangs'): boolean {
    for (let passedMs = 0; passedMs < ms; passedMs += CHORES_MS) {
      this.watch.asked(this.beats);
      if (mainThread === 'runs') this.beats++;
      this.now += CHORES_MS;
      this.watch.look(this.beats, this.now);
    }
    return this.watch.hangs;
  }
}

test('a main thread hangs only after seconds, and a series of hangs is one problem', () => {
  const rounds = new Rounds();
  assert.equal(rounds.pass(MAIN_HANGS_MS - CHORES_MS, 'hangs'), false);
  assert.equal(rounds.pass(2 * CHORES_MS, 'hangs'), true);
  assert.equal(rounds.pass(MAIN_RECOVERY_MS / 2, 'runs'), true);
  assert.equal(rounds.pass(MAIN_HANGS_MS - CHORES_MS, 'hangs'), true);
  assert.equal(rounds.pass(MAIN_RECOVERY_MS, 'runs'), false);
});

test('a stall of the whole process is not held against the main thread', () => {
  const rounds = new Rounds();
  rounds.pass(CHORES_MS, 'hangs');
  rounds.now += 60_000;
  assert.equal(rounds.pass(CHORES_MS, 'hangs'), false);
});

test('a main thread that is not connected, or has no status to read, does not hang', () => {
  const rounds = new Rounds();
  rounds.beats = 0n;
  assert.equal(rounds.pass(2 * MAIN_HANGS_MS, 'hangs'), false);
  const watch = new MainThreadWatch(0);
  watch.asked(1n);
  for (let now = 0; now < 2 * MAIN_HANGS_MS; now += CHORES_MS) watch.look(2n, now);
  assert.equal(watch.hangs, false);
});
