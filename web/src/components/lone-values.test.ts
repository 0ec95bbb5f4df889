import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loneIndexes } from './lone-values.ts';

test('finds the values that no line reaches, also at the ends', () => {
  assert.deepEqual(loneIndexes([4, null, 1, 2, null, 0, null, null, 7]), [0, 5, 8]);
  assert.deepEqual(loneIndexes([3]), [0]);
  assert.deepEqual(loneIndexes([]), []);
});
