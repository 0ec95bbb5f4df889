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

/** Returns pages of two contents. */
async function* pages(...names: (string | null)[]) {
  for (let i = 0; i < names.length; i += 2) yield names.slice(i, i + 2).map((name, j) => content(i + j, name));
}

test('prefers an exact name to names that start with it, whatever their order', async () => {
  assert.equal((await findContent(pages('big.iso.sig', null, 'big.iso', 'bigger'), 'big.iso')).size, 2);
  assert.equal((await findContent(pages('big.iso.sig', null, 'small'), 'big')).size, 0);
  assert.equal((await findContent(pages('a\u0301'), '\u00e1')).size, 0);
});

test('takes no longer name if the name must be whole', async () => {
  assert.equal((await findContent(pages('lesson-old', 'lesson'), 'lesson', 'whole')).size, 1);
  await assert.rejects(findContent(pages('lesson-old'), 'lesson', 'whole'), { code: 'NO_SUCH_CONTENT' });
});

test('lists several matches by sha1 and size', async () => {
  const same = findContent(pages('a', 'ab', 'a'), 'a');
  await assert.rejects(same, { code: 'AMBIGUOUS_NAME', message: /^2 contents are named "a"; give the sha1 of one:/ });
  await assert.rejects(findContent(pages('ab', 'ac', 'b'), 'a'), (error: AmbiguousNameError) => {
    const [, first, second] = error.lines;
    assert.doesNotMatch(error.message, /\n/);
    assert.equal(first, `  ${'0'.repeat(40)}  "ab", 0 bytes, date unknown, 1 seeder`);
    assert.equal(second, `  ${'0'.repeat(39)}1  "ac", 1 bytes, date unknown, 1 seeder`);
    assert.deepEqual(
      error.candidates.map(({ name }) => name),
      ['ab', 'ac'],
    );
    return true;
  });
});

test('lists contents with seeders first, then the newest, with their dates', async () => {
  const at = new Date(2026, 11, 17, 9, 5).getTime();
  async function* list() {
    yield [
      { ...content(1, 'films'), sharedAt: at },
      { ...content(2, 'films'), sharedAt: at + 60_000 },
      { ...content(3, 'films'), sharedAt: at + 120_000, seeders: 0 },
    ];
  }
  await assert.rejects(findContent(list(), 'films'), (error: AmbiguousNameError) => {
    assert.deepEqual(
      error.lines.slice(1).map((line) => line.replace(/^.*, (?=shared)/, '')),
      ['shared 2026-12-17 09:06, 1 seeder', 'shared 2026-12-17 09:05, 1 seeder', 'shared 2026-12-17 09:07, 0 seeders'],
    );
    return true;
  });
});

test('lists only the first of many matches', async () => {
  const names = Array.from({ length: 1000 }, (_, i) => `film ${i}`);
  await assert.rejects(findContent(pages(...names), 'film'), (error: AmbiguousNameError) => {
    assert.deepEqual([error.total, error.candidates.length], [1000, MAX_CANDIDATES]);
    assert.match(error.message, /\.\.\. and 990 more$/);
    return true;
  });
});

test('reports that no content matches, and matches none for an empty name', async () => {
  const nothing = { code: 'NO_SUCH_CONTENT', message: /contents` lists everything that is shared/ };
  for (const name of ['x', '', 'A', 'null']) await assert.rejects(findContent(pages('a', null), name), nothing);
  await assert.rejects(findContent(pages(), 'x'), nothing);
});

test('takes the only one of several contents with this name that somebody can send', async () => {
  async function* list(...seeders: number[]) {
    yield seeders.map((count, i) => ({ ...content(i, 'films'), seeders: count }));
  }
  const { size, namesakes } = await findContent(list(0, 2, 0), 'films');
  assert.deepEqual([size, namesakes], [1, 2]);
  for (const seeders of [
    [0, 0],
    [1, 0, 1],
  ]) {
    await assert.rejects(findContent(list(...seeders), 'films'), { code: 'AMBIGUOUS_NAME' });
  }
  await assert.rejects(findContent(list(0, 1), 'film'), { code: 'AMBIGUOUS_NAME' });
});
