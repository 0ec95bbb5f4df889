import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { pause, withTimeout } from './with-timeout.ts';

setFlagsFromString('--expose-gc');
const collectGarbage: (options: object) => Promise<void> = runInNewContext('gc');

/**
 * Returns whether the signal of a wait is freed once the wait is over. An aborted signal holds an error, and so its
 * whole stack.
 */
async function isFreedAfter(wait: (stop: AbortController) => Promise<unknown>): Promise<boolean> {
  const signal = await (async (stop) => {
    await wait(stop).catch(() => {});
    return new WeakRef(stop.signal);
  })(new AbortController());
  // A weak reference holds its target until the end of the turn.
  await nextTurn();
  await collectGarbage({ type: 'major', execution: 'async' });
  return signal.deref() === undefined;
}

test('a wait that is over keeps nothing in memory, even if its promise is still pending', async () => {
  const search = Promise.withResolvers<string>();
  const { signal: kept } = new AbortController();
  const patient = withTimeout(SYSTEM_CLOCK, Number.POSITIVE_INFINITY, kept, search.promise);
  assert.ok(await isFreedAfter(({ signal }) => pause(SYSTEM_CLOCK, 0, signal)));
  assert.ok(await isFreedAfter(({ signal }) => withTimeout(SYSTEM_CLOCK, 0, signal, search.promise)));
  assert.ok(
    await isFreedAfter(({ signal }) => withTimeout(SYSTEM_CLOCK, 60_000, signal, Promise.resolve(), search.promise)),
  );
  const aborted = (stop: AbortController) => {
    const waiting = withTimeout(SYSTEM_CLOCK, 60_000, stop.signal, search.promise);
    stop.abort();
    return waiting;
  };
  assert.ok(await isFreedAfter(aborted));
  search.resolve('found');
  assert.deepEqual([await patient, await withTimeout(SYSTEM_CLOCK, 60_000, kept, search.promise)], ['found', 'found']);
});
