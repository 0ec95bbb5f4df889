import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { LookUpQueue } from './look-up-queue.ts';

test('looks up two names at a time, skips those that were given up, and lets addresses pass', async (t) => {
  const started = new Map<string, () => void>();
  const queue = new LookUpQueue(
    ({ hostname }) => new Promise((_, reject) => started.set(hostname, () => reject(new Error('unknown')))),
    2,
  );
  const ask = (host: string, signal = t.signal) =>
    queue.addressesOf(new URL(`http://${host}/`), signal).catch((error) => error.message);
  const stop = new AbortController();
  const results = [ask('a'), ask('b'), ask('c', stop.signal), ask('d'), ask('e'), ask('127.0.0.1')];
  await setImmediate();
  assert.deepEqual([...started.keys()].sort(), ['127.0.0.1', 'a', 'b']);
  stop.abort(new Error('stopped'));
  started.get('a')!();
  assert.deepEqual([await results[0], await results[2]], ['unknown', 'stopped']);
  await setImmediate();
  assert.deepEqual([...started.keys()].slice(3), ['d']);
});
