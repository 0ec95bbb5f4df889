import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ListedContent } from './cluster-api.ts';
import { type AmbiguousNameError, findContent, MAX_CANDIDATES } from './find-content.ts';

const content = (i: number, name: string | null): ListedContent => ({
  sha1: i.toString(16).padStart(40, '0'),
  name,
  size: i,
  seeders: 1,
  leechers: 0,
  completed: 0,
  sharedAt: null,
});

const named = (...names: (string | null)[]) => names.map((name, i) => content(i, name));

test('takes exactly the name, in any form of Unicode, and never a longer one', () => {
  assert.equal(findContent(named('big.iso.sig', null, 'big.iso', 'bigger'), 'big.iso').size, 2);
  assert.equal(findContent(named('a\u0301'), '\u00e1').size, 0);
  assert.throws(() => findContent(named('build-17'), 'build-1'), { code: 'NO_SUCH_CONTENT' });
});

test('lists several matches by sha1 and size', () => {
  const same = () => findContent(named('a', 'ab', 'a'), 'a');
  assert.throws(same, { code: 'AMBIGUOUS_NAME', message: /^2 contents are named "a"; give the sha1 of one:/ });
  assert.throws(
    () => findContent(named('a', 'a', 'b'), 'a'),
    (error: AmbiguousNameError) => {
      const [, first, second] = error.lines;
      assert.doesNotMatch(error.message, /\n/);
      assert.equal(first, `  ${'0'.repeat(40)}  "a", 0 bytes, date unknown, 1 seeder`);
      assert.equal(second, `  ${'0'.repeat(39)}1  "a", 1 bytes, date unknown, 1 seeder`);
      assert.deepEqual(
        error.candidates.map(({ size }) => size),
        [0, 1],
      );
      return true;
    },
  );
});

test('lists contents with seeders first, then the newest, with their dates', () => {
  const at = new Date(2026, 11, 17, 9, 5).getTime();
  const list = [
    { ...content(1, 'films'), sharedAt: at },
    { ...content(2, 'films'), sharedAt: at + 60_000 },
    { ...content(3, 'films'), sharedAt: at + 120_000, seeders: 0 },
  ];
  assert.throws(
    () => findContent(list, 'films'),
    (error: AmbiguousNameError) => {
      assert.deepEqual(
        error.lines.slice(1).map((line) => line.replace(/^.*, (?=shared)/, '')),
        [
          'shared 2026-12-17 09:06, 1 seeder',
          'shared 2026-12-17 09:05, 1 seeder',
          'shared 2026-12-17 09:07, 0 seeders',
        ],
      );
      return true;
    },
  );
});

test('lists only the first of many matches', () => {
  const names = Array.from({ length: 1000 }, () => 'film');
  assert.throws(
    () => findContent(named(...names), 'film'),
    (error: AmbiguousNameError) => {
      assert.deepEqual([error.total, error.candidates.length], [1000, MAX_CANDIDATES]);
      assert.match(error.message, /\.\.\. and 990 more$/);
      return true;
    },
  );
});

test('reports that no content matches, and matches none for an empty name', () => {
  const nothing = { code: 'NO_SUCH_CONTENT', message: /contents` lists everything that is shared/ };
  for (const name of ['x', '', 'A', 'null']) assert.throws(() => findContent(named('a', null), name), nothing);
  assert.throws(() => findContent(named(), 'x'), nothing);
});

test('takes the only one of several contents with this name that somebody can send', () => {
  const list = (...seeders: number[]) => seeders.map((count, i) => ({ ...content(i, 'films'), seeders: count }));
  const { size, namesakes } = findContent(list(0, 2, 0), 'films');
  assert.deepEqual([size, namesakes], [1, 2]);
  for (const seeders of [
    [0, 0],
    [1, 0, 1],
  ]) {
    assert.throws(() => findContent(list(...seeders), 'films'), { code: 'AMBIGUOUS_NAME' });
  }
});
