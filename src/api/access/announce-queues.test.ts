import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ANNOUNCES_PER_SOURCE, AnnounceQueues } from './announce-queues.ts';

test("a source's announces wait in order up to a limit, also behind failing ones, and delay no other source", async () => {
  const { running, waiting } = ANNOUNCES_PER_SOURCE;
  const queues = new AnnounceQueues();
  const held = Promise.withResolvers<void>();
  const numbers = Array.from({ length: running + waiting }, (_, n) => n);
  const started: number[] = [];
  const all = numbers.map((n) =>
    queues.run('busy', () => {
      started.push(n);
      return held.promise;
    }),
  );
  await assert.rejects(
    queues.run('busy', async () => {}),
    { code: 'TOO_MANY' },
  );
  assert.equal(await queues.run('other', async () => started.length), running);
  held.reject(new Error('no answer'));
  await Promise.allSettled(all);
  assert.deepEqual(started, numbers);
  assert.equal(await queues.run('busy', async () => 'served'), 'served');
});
