import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import type { ContentStatus } from './peer-control.ts';
import { ProgressTimeout } from './progress-timeout.ts';

const TIMEOUT_MS = 60_000;
const STATUS = { sha1: 'a', name: 'film', state: 'downloading', reason: null, bytesDone: 0 } as ContentStatus;

/** Begins a wait, and returns a function that checks it after some time. @param code of the peer's stall, if any */
async function waiting(code: string | undefined) {
  const clock = new TestClock();
  const timeout = new ProgressTimeout(TIMEOUT_MS, async () => (code ? { code, message: 'why' } : undefined), clock);
  await timeout.check(STATUS);
  return (ms: number, changes: Partial<ContentStatus> = {}) => {
    clock.tick(ms);
    return timeout.check({ ...STATUS, ...changes });
  };
}

test('a download that was stalled before the wait gets the whole time', async () => {
  const checkAfter = await waiting('NO_PEERS');
  await checkAfter(TIMEOUT_MS - 1);
  await assert.rejects(checkAfter(1), { code: 'TIMED_OUT', message: 'film made no progress for 60 s: why' });
});

test('work that completes no piece may take any time, and a pause then gets the whole time', async () => {
  for (const code of [undefined, 'PREPARING', 'FINISHING']) {
    const checkAfter = await waiting(code);
    await checkAfter(10 * TIMEOUT_MS);
    await checkAfter(1, { state: 'paused' });
    await assert.rejects(checkAfter(TIMEOUT_MS, { state: 'paused' }), /it is paused/);
  }
});

test('a follower whose attempts keep failing ends with its problem', async () => {
  const checkAfter = await waiting(undefined);
  const full = { state: 'paused', reason: 'the disk is full' } as const;
  await checkAfter(1, full);
  await checkAfter(TIMEOUT_MS / 2, { state: 'checking' });
  await assert.rejects(checkAfter(TIMEOUT_MS / 2, full), /the disk is full/);
});
