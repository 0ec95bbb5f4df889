import assert from 'node:assert/strict';
import { test } from 'node:test';
import { searchTerm } from './search-term.ts';

test('a magnet link of any form stands for its info hash', () => {
  const sha1 = 'ff'.repeat(20);
  for (const link of [
    ` magnet:?xt=urn:btih:${sha1.toUpperCase()}&dn=a+film\n`,
    `magnet:?dn=${'x'.repeat(300)}&xt=urn%3Abtih%3A${sha1}`,
    `magnet:?xt=urn:btih:${'7'.repeat(32)}`,
  ]) {
    assert.equal(searchTerm(link), sha1);
  }
});

test('other text loses only the spaces around it', () => {
  assert.deepEqual([' a  film\u00a0', 'magnet:?dn=x ', ''].map(searchTerm), ['a  film', 'magnet:?dn=x', '']);
});
