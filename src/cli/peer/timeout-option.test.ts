import assert from 'node:assert/strict';
import { test } from 'node:test';
import { durationMs } from './timeout-option.ts';

test('a duration has a unit or means seconds, and is at least a second', () => {
  assert.deepEqual(['30', '90s', '1.5m', '2h', '1d'].map(durationMs), [30_000, 90_000, 90_000, 7_200_000, 86_400_000]);
  for (const wrong of ['', '0', '0.5s', '-5', '500ms', '5 m', '1e3', 'm', '9'.repeat(400)]) {
    assert.throws(() => durationMs(wrong), /such as 90s/, wrong);
  }
});
