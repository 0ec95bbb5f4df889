import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { Backoff } from './backoff.ts';
import { Emitter } from './emitter.ts';
import { KeyedQueue } from './queue.ts';
import { Scope } from './scope.ts';
import { testScope } from './testing/test-scope.ts';

describe('A scope', () => {
  it('aborts all below it immediately, waits for the tasks, and then releases the latest resource first', async (t) => {
    const { scope, clock } = testScope(t);
    const child = scope.child();
    const ends: string[] = [];
    scope.defer(() => ends.push('first resource'));
    scope.defer(() => ends.push('second resource'));
    child.every(10, assert.fail);
    child.spawn(async (signal) => {
      await once(signal, 'abort');
      await clock.advance(100);
      ends.push('task');
    });
    const closed = scope.close();
    assert.deepEqual([child.isClosed, child.signal.aborted, clock.pendingTimers, ends], [true, true, 0, []]);
    await closed;
    assert.deepEqual(ends, ['task', 'second resource', 'first resource']);
  });

  it('starts nothing once it is closed', async (t) => {
    const { scope, clock } = testScope(t);
    await scope.close();
    const work = t.mock.fn();
    for (const each of [scope, scope.child()]) {
      each.spawn(work);
      each.after(1, work);
      each.every(1, work);
      each.soon(work);
      await assert.rejects(each.run(work), { name: 'AbortError' });
      await assert.rejects(each.sleep(1), { name: 'AbortError' });
    }
    await clock.advance(10);
    assert.equal(work.mock.callCount(), 0);
    scope.defer(work);
    assert.equal(work.mock.callCount(), 1);
  });

  it('releases all resources although one fails, and reports that', async (t) => {
    const scope = Scope.root();
    const release = t.mock.fn();
    scope.defer(release);
    scope.child().defer(() => Promise.reject(new Error('stuck')));
    await assert.rejects(scope.close(), /stuck/);
    assert.equal(release.mock.callCount(), 1);
  });

  it('ends a sleep with the reason of either signal, and leaves no timer', async (t) => {
    const { scope, clock } = testScope(t);
    const other = new AbortController();
    const first = scope.sleep(10, other.signal);
    const second = scope.sleep(10);
    other.abort(new Error('other'));
    await assert.rejects(first, /other/);
    assert.equal(clock.pendingTimers, 1);
    void scope.close(new Error('own'));
    await assert.rejects(second, /own/);
  });

  it('lets an interval cancel itself', (t) => {
    const { scope, clock } = testScope(t);
    const times: number[] = [];
    const timer = scope.every(10, () => times.push(clock.now()) === 2 && timer.cancel());
    clock.tick(100);
    assert.deepEqual(times, [10, 20]);
  });

  it("does not fire a timer early that is too long for Node's own", async () => {
    await using scope = Scope.root();
    let hasFired = false;
    scope.after(2 ** 31, () => {
      hasFired = true;
    });
    await scope.sleep(5);
    assert.equal(hasFired, false);
  });
});

it('A queue runs the tasks of each key in order, also after a failure', async () => {
  const queue = new KeyedQueue<string>();
  const gate = Promise.withResolvers<void>();
  const ran: string[] = [];
  const failed = assert.rejects(queue.run('a', () => gate.promise));
  void queue.run('a', () => ran.push('a'));
  await queue.run('b', () => ran.push('b'));
  assert.deepEqual([ran, queue.isIdle('a'), queue.isIdle('b')], [['b'], false, true]);
  gate.reject(new Error());
  await Promise.all([failed, queue.drained()]);
  assert.deepEqual([ran, queue.isIdle('a')], [['b', 'a'], true]);
});

it('An emitter keeps no listener of a wait that has ended', async () => {
  const emitter = new Emitter();
  let isMet = false;
  const met = emitter.until(() => isMet);
  await assert.rejects(emitter.until(() => false, AbortSignal.abort()));
  isMet = true;
  emitter.emit();
  await met;
  assert.equal(emitter.hasListeners, false);
});

it('A backoff doubles up to its limit, until it is reset', () => {
  const backoff = new Backoff({ firstMs: 10, longestMs: 30 });
  const delays = Array.from({ length: 2_000 }, () => backoff.next());
  assert.deepEqual([...new Set(delays)], [10, 20, 30]);
  backoff.reset();
  assert.equal(backoff.delayMs, 10);
});
