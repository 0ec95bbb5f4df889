import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MalformedError } from '../transport/wire.ts';
import { decodeProblems, encodeProblems } from './member-health.ts';

test('decodes the problems of a member as they were encoded, even by a later release', () => {
  for (const problems of [
    [],
    ['disk-hangs'],
    ['not-serving', 'older-data'],
    ['memory-full', 'main-thread-hangs'],
  ] as const) {
    assert.deepEqual(decodeProblems(encodeProblems(problems)), problems);
  }
  assert.deepEqual(decodeProblems(Uint8Array.of(2, 0b0000_0001, 0b1000_0000, 9)), ['disk-hangs']);
});

test('refuses a report that is truncated or has no valid version', () => {
  for (const bytes of [[], [1], [0, 0]]) {
    assert.throws(() => decodeProblems(Uint8Array.from(bytes)), MalformedError);
  }
});
