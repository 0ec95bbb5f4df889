import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Random } from '../../runtime/testing/random.ts';
import { parseInfoHashList } from './info-hash-list.ts';

const A = 'a'.repeat(40);
const B = '0123456789abcdef0123456789abcdef01234567';
const sha1sOf = (hashes: Uint8Array) => Buffer.from(hashes).toString('hex').match(/.{40}/g) ?? [];

test('reads the lists that other trackers and databases write', () => {
  const text = [
    '\ufeff# white-list',
    A.toUpperCase(),
    '',
    ',"",',
    `  ${B}  # a film\r`,
    `${A},"another film",700`,
    `"${'b'.repeat(40)}";1`,
    `${'e'.repeat(40)}.torrent`,
    // A v2 torrent: trackers get the first 20 of its 32 bytes.
    `${'c'.repeat(40)}${'d'.repeat(24)}`,
  ].join('\n');
  const { infoHashes, duplicates, badLines } = parseInfoHashList(text);
  assert.deepEqual(sha1sOf(infoHashes), [B, A, 'b'.repeat(40), 'c'.repeat(40), 'e'.repeat(40)]);
  assert.deepEqual([duplicates, badLines], [1, 0]);
});

test('counts lines without an info-hash and says where they are', () => {
  const wrong = ['x'.repeat(40), 'a'.repeat(39), 'a'.repeat(41), `film ${A}`];
  const { infoHashes, badLines, firstBadLines } = parseInfoHashList([A, ...wrong, B].join('\n'));
  assert.deepEqual([sha1sOf(infoHashes).length, badLines], [2, 4]);
  assert.deepEqual(firstBadLines, [2, 3, 4, 5]);
  const many = parseInfoHashList('?\n'.repeat(1_000));
  assert.deepEqual([many.badLines, many.firstBadLines.length], [1_000, 10]);
});

test('a header is no error, unless it looks like a damaged entry or an error message', () => {
  for (const header of ['info_hash', '"sha1","name"', ' info_hash | name\n-----------+-----', '\nHash\n----']) {
    assert.equal(parseInfoHashList(`${header}\n${A}`).badLines, 0, header);
  }
  for (const text of [`${A.slice(1)}\n${A}`, 'ERROR: no such table', `${A}\ninfo_hash\n${B}`]) {
    assert.equal(parseInfoHashList(text).badLines, 1, text);
  }
  assert.equal(parseInfoHashList(`ERROR\nHINT\n${A}`).badLines, 2);
});

test('returns each info hash once and in order, however long their common beginnings are', () => {
  const random = new Random(1);
  const lines = Array.from({ length: 3_000 }, () =>
    Array.from({ length: 5 }, () => random.pick(['00000000', '7fffffff', '80000000', 'ffffffff'])).join(''),
  );
  const { infoHashes, duplicates } = parseInfoHashList(lines.join('\n'));
  const expected = [...new Set(lines)].sort();
  assert.deepEqual(sha1sOf(infoHashes), expected);
  assert.equal(duplicates, lines.length - expected.length);
});
