import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SYSTEM_RANDOM } from './random-source.ts';

test('short random bytes differ, and reveal no others', () => {
  const all = Array.from({ length: 1_000 }, () => SYSTEM_RANDOM.bytes(4));
  assert.ok(all.every(({ buffer }) => buffer.byteLength === 4));
  assert.ok(new Set(all.map((bytes) => bytes.readUInt32BE())).size > 990);
});
