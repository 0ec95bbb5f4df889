import assert from 'node:assert/strict';
import { test } from 'node:test';
import { boundByAddressSpace, namingAddressSpace } from './address-space.ts';

const GIB = 2 ** 30;

test('a limited address space leaves fewer processors in use, but at least one', () => {
  const counts = [GIB, 8 * GIB, Infinity].map((limit) => boundByAddressSpace(64, limit));
  assert.deepEqual(counts, [1, 2, 64]);
});

test('only an error about memory names the limit, and only if there is one', () => {
  const messageOf = (text: string, limit: number) => namingAddressSpace(new Error(text), limit).message;
  assert.match(messageOf('JS heap out of memory', GIB), /limited to 1.0 GiB.*ulimit -v/);
  assert.equal(messageOf('JS heap out of memory', Infinity), 'JS heap out of memory');
  assert.equal(messageOf('no such file', GIB), 'no such file');
});
