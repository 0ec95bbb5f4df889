import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNKNOWN_LEFT } from './http-query.ts';
import { knownLeft } from './known-left.ts';

test('the placeholders of clients are unknown, whatever the size of the content', () => {
  for (const left of [UNKNOWN_LEFT, 2 ** 63, 2 ** 32 - 1, 2 ** 31 - 1, 16_384]) {
    for (const size of [null, 100, 2 ** 40]) assert.equal(knownLeft(left, size), undefined, `${left} of ${size}`);
  }
});

test('a peer cannot lack more than the whole content', () => {
  assert.equal(knownLeft(101, 100), undefined);
  assert.equal(knownLeft(100, 100), 100);
});

test('other numbers are believed', () => {
  for (const left of [0, 1, 32_768, 2 ** 32, 2 ** 44]) assert.equal(knownLeft(left), left);
});
