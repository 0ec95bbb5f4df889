import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseInfoHashList } from './info-hash-list.ts';

const A = 'a'.repeat(40);
const B = '0123456789abcdef0123456789abcdef01234567';

test('reads the lists that other trackers and databases write', () => {
  const text = [
    '\ufeff# white-list',
    A.toUpperCase(),
    '',
    `  ${B}  # a film\r`,
    `${A},"another film",700`,
    `"${'b'.repeat(40)}";1`,
    `${'e'.repeat(40)}.torrent`,
    // A v2 torrent: trackers get the first 20 of its 32 bytes.
    `${'c'.repeat(40)}${'d'.repeat(24)}`,
  ].join('\n');
  const { infoHashes, duplicates, badLines } = parseInfoHashList(text);
  assert.deepEqual([...infoHashes], [A, B, 'b'.repeat(40), 'e'.repeat(40), 'c'.repeat(40)]);
  assert.deepEqual([duplicates, badLines], [1, 0]);
});

test('counts lines without an info-hash and says where they are', () => {
  const wrong = ['x'.repeat(40), 'a'.repeat(39), 'a'.repeat(41), `film ${A}`];
  const { infoHashes, badLines, firstBadLines } = parseInfoHashList([A, ...wrong, B].join('\n'));
  assert.deepEqual([infoHashes.size, badLines], [2, 4]);
  assert.deepEqual(firstBadLines, [2, 3, 4, 5]);
  const many = parseInfoHashList('?\n'.repeat(1_000));
  assert.deepEqual([many.badLines, many.firstBadLines.length], [1_000, 10]);
});
