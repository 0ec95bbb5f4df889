import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { collectGarbage } from './collect-garbage.ts';

test('garbage is gone after a collection, also if two overlap', async () => {
  const garbage = new WeakRef({});
  await nextTurn();
  await Promise.all([collectGarbage(), collectGarbage()]);
  assert.equal(garbage.deref(), undefined);
});
