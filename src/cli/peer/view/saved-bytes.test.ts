import assert from 'node:assert/strict';
import { it } from 'node:test';
import { savedText } from './saved-bytes.ts';

const MIB = 1024 * 1024;

it('mentions what compression saved only if that is notable', () => {
  assert.equal(savedText(50 * MIB, 39.5 * MIB), 'compression saved 39.5 MiB (79%)');
  assert.equal(savedText(50 * MIB, 4 * MIB), undefined);
  assert.equal(savedText(100_000, 90_000), undefined);
  assert.equal(savedText(0, undefined), undefined);
});
