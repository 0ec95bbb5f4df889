import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { MessageChannel } from 'node:worker_threads';
import type { TestCalls, TestOptions } from '../testing/test-thread.ts';
import { ThreadCalls } from './thread-calls.ts';
import type { ThrownError } from './thread-messages.ts';
import { workerUrl } from './worker-url.ts';

function stage(t: TestContext, options: Partial<TestOptions> = {}) {
  const released = new Int32Array(new SharedArrayBuffer(4));
  const notices: string[] = [];
  const thread = new ThreadCalls<TestCalls, string>(workerUrl('../testing/test-thread', import.meta.url), {
    workerData: { released, ...options } satisfies TestOptions,
    toError: (error = Object.assign(new Error('ended'), { code: 'ENDED' })) => error,
    onNotice: (notice) => notices.push(notice),
  });
  t.after(() => thread.end());
  return { thread, notices, hasReleased: () => released[0] === 1 };
}

describe('calls to another thread', () => {
  it('resolve with the result, also out of order', async (t) => {
    const { thread } = stage(t);
    const held = thread.call('hold');
    assert.equal(await thread.call('add', 2, 3), 5);
    assert.equal(thread.waiting, 1);
    thread.tell('release');
    assert.equal(await held, 'released');
    assert.equal(thread.waiting, 0);
  });

  it('reject with the error that the thread throws, and its fields', async (t) => {
    const { thread } = stage(t);
    await assert.rejects(thread.call('fail'), (error: ThrownError & Record<string, unknown>) => {
      assert.ok(error instanceof Error);
      const { name, message, code, places, notForOthers } = error;
      assert.deepEqual(
        { name, message, code, places },
        { name: 'TestError', message: 'refused', code: 'TEST', places: [1, 2] },
      );
      assert.equal(notForOthers, undefined);
      return true;
    });
    assert.equal(await thread.call('add', 1, 1), 2, 'the thread keeps working');
  });

  it('can pass on a port', async (t) => {
    const { thread } = stage(t);
    const { port1, port2 } = new MessageChannel();
    thread.tell('answerOn', port1);
    assert.deepEqual(await once(port2, 'message'), ['connected']);
    port2.close();
  });

  it('close a port that a thread can no longer take', { timeout: 60_000 }, async (t) => {
    const { thread } = stage(t);
    await thread.end();
    const { port1, port2 } = new MessageChannel();
    thread.tell('answerOn', port1);
    await once(port2, 'close');
  });

  it('reject if the thread cannot start', async (t) => {
    const { thread } = stage(t, { refuses: true });
    await assert.rejects(thread.call('add', 1, 1), { code: 'TEST', message: 'cannot start' });
    await assert.rejects(thread.call('add', 1, 1), { code: 'TEST' });
    assert.equal((await thread.failed).message, 'cannot start');
  });

  it('reject if the thread dies, after everything that it has sent was received', async (t) => {
    const { thread, notices } = stage(t);
    const held = assert.rejects(thread.call('hold'), { message: 'dead' });
    thread.tell('die', 20_000);
    await held;
    assert.equal(notices.length, 20_000);
    assert.equal((await thread.failed).message, 'dead');
  });

  it('reject if a call without an answer fails, because nobody else would notice', async (t) => {
    const { thread } = stage(t);
    thread.tell('fail');
    assert.equal((await thread.failed).message, 'refused');
  });

  it('reject once the thread reports a failure, and the thread can still release everything', async (t) => {
    const { thread, hasReleased } = stage(t);
    const held = assert.rejects(thread.call('hold'), { message: 'out of order' });
    thread.tell('reportFailure');
    await held;
    assert.equal(hasReleased(), false);
    await thread.end();
    assert.equal(hasReleased(), true);
  });

  it('made before the end are answered, and later ones are refused', async (t) => {
    const { thread, hasReleased } = stage(t);
    const held = assert.rejects(thread.call('hold'), { code: 'ENDED' });
    const added = thread.call('add', 1, 1);
    const ended = Promise.all([thread.end(), thread.end()]);
    await assert.rejects(thread.call('add', 1, 1), { code: 'ENDED' });
    assert.equal(await added, 2);
    await ended;
    await held;
    assert.equal(hasReleased(), true);
  });

  it('are refused by a thread that ended before the first one', async (t) => {
    const { thread } = stage(t);
    await thread.end();
    await assert.rejects(thread.call('add', 1, 1), { code: 'ENDED' });
  });

  it('are rejected when a thread that hangs is stopped', async (t) => {
    const { thread, hasReleased } = stage(t);
    await thread.call('add', 1, 1);
    const hanging = assert.rejects(thread.call('hang'), { code: 'ENDED' });
    await thread.end(50);
    await hanging;
    assert.equal(hasReleased(), false);
  });
});
