import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { pause } from './with-timeout.ts';

setFlagsFromString('--expose-gc');
const collectGarbage: (options: object) => Promise<void> = runInNewContext('gc');

async function signalOfPause(): Promise<WeakRef<AbortSignal>> {
  const { signal } = new AbortController();
  await pause(0, signal);
  return new WeakRef(signal);
}

test('a pause that is over keeps nothing in memory', async () => {
  const signal = await signalOfPause();
  // A weak reference holds its target until the end of the turn.
  await nextTurn();
  await collectGarbage({ type: 'major', execution: 'async' });
  assert.equal(signal.deref(), undefined);
});
