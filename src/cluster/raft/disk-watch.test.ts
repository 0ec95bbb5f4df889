import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskWatch, RECOVERY_MS } from './disk-watch.ts';

const LOOK_MS = 100;

/** Makes writes of these durations one after the other, and returns each change of the problems. */
function changesOf(writesMs: readonly number[]): string[] {
  const watch = new DiskWatch();
  const changes = [''];
  let now = 0;
  for (const ms of writesMs) {
    for (let writingMs = 0; writingMs < ms; writingMs += LOOK_MS) {
      const problems = watch.look(writingMs, now + writingMs).join();
      if (problems !== changes.at(-1)) changes.push(problems);
    }
    now += ms;
    watch.wrote(ms, now);
  }
  return changes.slice(1);
}

const repeated = (count: number, ...writesMs: number[]) => Array.from({ length: count }, () => writesMs).flat();

test('a spinning disk is not slow, even if it often pauses for a second', () => {
  assert.deepEqual(changesOf(repeated(100, ...repeated(10, 30, 80), 400, 1_000)), []);
});

test('one long stall is a hang, and does not make the disk slow', () => {
  assert.deepEqual(changesOf([60_000, 300, 300, 5]), ['disk-hangs', '']);
});

test('a disk is slow if all its writes are, or every other one', () => {
  for (const writesMs of [[300], [850], [1_500], [850, 5]]) {
    assert.deepEqual(changesOf(repeated(50, ...writesMs)), ['disk-slow']);
  }
});

test('a very slow disk soon stops counting as hanging, until it really hangs', () => {
  assert.deepEqual(changesOf(repeated(50, 3_000)), changesOf(repeated(4, 3_000)));
  assert.deepEqual(changesOf([...repeated(4, 3_000), 60_000]).slice(-2), ['disk-slow', 'disk-hangs,disk-slow']);
});

test('the problem outlasts short fast phases, and ends after a long one', () => {
  const slow = repeated(10, 850);
  assert.deepEqual(changesOf(repeated(5, ...slow, ...repeated(1_000, 10))), ['disk-slow']);
  assert.deepEqual(changesOf([...slow, ...repeated(RECOVERY_MS / 10 + 1, 10)]), ['disk-slow', '']);
});
