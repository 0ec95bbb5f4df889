import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConcurrencyLimit } from './concurrency-limit.ts';

const NEVER = new AbortController().signal;

test('runs a limited number of tasks at a time, in order, even if some fail', async () => {
  const limit = new ConcurrencyLimit(2);
  let inside = 0;
  let most = 0;
  const order: number[] = [];
  const work = (i: number) => async () => {
    order.push(i);
    most = Math.max(most, ++inside);
    await new Promise((resolve) => setImmediate(resolve));
    inside--;
    if (i % 3 === 0) throw new Error('failed');
  };
  await Promise.allSettled(Array.from({ length: 20 }, (_, i) => limit.run(NEVER, work(i))));
  assert.equal(most, 2);
  assert.deepEqual(
    order,
    order.toSorted((a, b) => a - b),
  );
  await limit.run(NEVER, work(20));
});

test('skips a waiting task that was aborted', async () => {
  const limit = new ConcurrencyLimit(1);
  const first = Promise.withResolvers<void>();
  const running = limit.run(NEVER, () => first.promise);
  const leaving = new AbortController();
  const waiting = limit.run(leaving.signal, async () => assert.fail('an aborted task ran'));
  const next = limit.run(NEVER, async () => 'done');
  leaving.abort();
  await assert.rejects(waiting, { name: 'AbortError' });
  await assert.rejects(
    limit.run(leaving.signal, async () => {}),
    { name: 'AbortError' },
  );
  first.resolve();
  await running;
  assert.equal(await next, 'done');
});
