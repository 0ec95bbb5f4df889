import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rowsFilter } from './rows-filter.ts';

test('tells info hashes, IDs and addresses apart', () => {
  for (const [term, filter] of [
    ['', {}],
    ['AB12', { sha1: 'ab12' }],
    ['0123456789', { sha1: '0123456789' }],
    ['1'.repeat(40), { sha1: '1'.repeat(40) }],
    ['139637976799969', { id: '139637976799969' }],
    ['192.0.2.1', { host: '192.0.2.1' }],
    ['192.0.2.1:6881', { host: '192.0.2.1', port: '6881' }],
    ['2001:DB8:0::01', { host: '2001:db8::1' }],
    ['[::1]:80', { host: '::1', port: '80' }],
    ['192.0.2', undefined],
    ['192.0.2.256', undefined],
    ['a film', undefined],
    ['a'.repeat(41), undefined],
  ]) {
    assert.deepEqual(rowsFilter(term), filter, term);
  }
});
