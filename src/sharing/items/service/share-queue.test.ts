import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { GROUP_FILES, LONG_QUEUE, ShareQueue } from './share-queue.ts';

const NEVER = new AbortController().signal;

/** Returns a long queue of folders, which stands still until `release`. */
function longQueue() {
  const queue = new ShareQueue(NEVER, async (path) => path === 'file');
  const released = Promise.withResolvers<void>();
  for (let count = 0; count < LONG_QUEUE; count++) void queue.run('folder', NEVER, () => released.promise);
  const release = async () => {
    await nextTurn();
    released.resolve();
  };
  return { queue, release };
}

for (const [kind, mostExpected] of [
  ['file', 2 * GROUP_FILES],
  ['folder', 2],
] as const) {
  test(`shares of a small ${kind} in a long queue start in order, ${mostExpected} at a time`, async () => {
    const { queue, release } = longQueue();
    const numbers = Array.from({ length: 3 * GROUP_FILES }, (_, number) => number);
    const started: number[] = [];
    let running = 0;
    let most = 0;
    const share = async (number: number) => {
      started.push(number);
      most = Math.max(most, ++running);
      await nextTurn();
      running--;
    };
    const ends = numbers.map((number) => queue.run(kind, NEVER, () => share(number)));
    await release();
    await Promise.all(ends);
    assert.deepEqual(started, numbers);
    assert.equal(most, mostExpected);
  });
}

test('a share that is cancelled or fails does not affect its group', async (t) => {
  const { queue, release } = longQueue();
  const cancelling = new AbortController();
  const share = t.mock.fn(async () => {});
  const cancelled = queue.run('file', cancelling.signal, share);
  const failed = queue.run('file', NEVER, () => Promise.reject(new Error('unreadable')));
  const last = queue.run('file', NEVER, share);
  await nextTurn();
  cancelling.abort();
  await assert.rejects(cancelled, { name: 'AbortError' });
  await Promise.all([release(), assert.rejects(failed, /unreadable/), last]);
  assert.equal(share.mock.callCount(), 1);
});
