import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keepHashingThread, withHashingThread } from './spare-threads.ts';

test('one thread outlasts the others while it is kept', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const threads = new Set<unknown>();
  const use = () => withHashingThread(async (thread) => void threads.add(thread));
  const release = keepHashingThread();
  for (const expected of [2, 3]) {
    await Promise.all([use(), use()]);
    assert.equal(threads.size, expected);
    t.mock.timers.tick(60_000);
  }
  release();
  t.mock.timers.tick(60_000);
  await use();
  assert.equal(threads.size, 4);
  t.mock.timers.tick(60_000);
});

test('torrents that follow each other use one thread, until its work fails', async () => {
  const threads = new Set<unknown>();
  const use = () => withHashingThread(async (thread) => void threads.add(thread));
  for (let i = 0; i < 10; i++) await use();
  assert.equal(threads.size, 1);
  await Promise.all([use(), use()]);
  assert.equal(threads.size, 2);
  const fail = () => assert.rejects(withHashingThread(() => Promise.reject(new Error('unreadable'))));
  await Promise.all([fail(), fail()]);
  await use();
  assert.equal(threads.size, 3);
});

test('a thread has ended when its last use returns', async () => {
  const threads: Parameters<Parameters<typeof withHashingThread>[0]>[0][] = [];
  await withHashingThread(async (thread) => void threads.push(thread), true);
  await assert.rejects(threads[0].call('haveSameEntries', '.', [], []));
  await withHashingThread(async (thread) => assert.ok(await thread.call('haveSameEntries', '.', [], [])));
});
