import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultServeThreads } from './thread-count.ts';

test('a small machine has one serve thread, and a large one keeps cores for the rest', () => {
  assert.deepEqual([1, 2, 3, 4, 8, 128].map(defaultServeThreads), [1, 1, 1, 2, 6, 12]);
});
