import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { chosenEntries } from './chosen-entries.ts';

const all = [
  { sha1: `abcdef01${'0'.repeat(32)}`, name: 'notes', savedAs: 'notes', folder: '/a' },
  { sha1: `abcdef02${'0'.repeat(32)}`, name: 'notes', savedAs: 'notes (2)', folder: '/a' },
  { sha1: '1'.repeat(40), name: 'café', savedAs: null, folder: '/b' },
].map((content) => ({ id: content.sha1, ...content })) as ContentStatus[];
const chosen = (...texts: string[]) => chosenEntries(all, texts).map(({ contents }) => all.indexOf(contents[0]));

test('finds contents by name, path and the beginning of the sha1, each once', () => {
  assert.deepEqual(chosen('notes (2)', '/a/notes', 'ABCDEF02', 'café'.normalize('NFD')), [1, 0, 2]);
});

test('never guesses', () => {
  for (const text of ['notes', 'abcdef']) assert.throws(() => chosen(text), { code: 'AMBIGUOUS_NAME' });
  for (const text of ['', 'caf', '111', '/a']) assert.throws(() => chosen('café', text), { code: 'NO_SUCH_CONTENT' });
});

test('lists namesakes by a sha1 that is short, but enough to choose one', () => {
  assert.throws(() => chosen('notes'), {
    lines: [
      '2 items match "notes"; give the info hash or the path of one:',
      '  abcdef0100  /a/notes',
      '  abcdef0200  /a/notes (2)',
    ],
  });
  assert.deepEqual(chosen('abcdef0200'), [1]);
});

test('names the nearest content, but does not take it', () => {
  for (const text of ['Notes', 'ntoes', '/b/notes']) assert.throws(() => chosen(text), /did you mean "notes"\?$/);
  assert.throws(() => chosenEntries(all, ['latre'], [{ name: 'later' }]), /did you mean "later"/);
  assert.throws(() => chosen('film'), /swarmkeeper list/);
});

test('a name, a path or an ID means all contents of an entry, and a sha1 only one', () => {
  const [id, first, second] = [...'abc'].map((digit) => digit.repeat(40));
  const exam = { id, name: 'exam', savedAs: 'exam', folder: '/a', isPrivate: false };
  const updating = [
    { ...exam, sha1: first },
    { ...exam, sha1: second, update: { from: first, state: 'updating' } },
  ] as ContentStatus[];
  const sentAndShared = [
    { ...exam, sha1: first, isPrivate: true },
    { ...exam, sha1: second },
  ] as ContentStatus[];
  for (const [list, contents] of [
    [updating, [updating[1]]],
    [sentAndShared, sentAndShared.toReversed()],
  ]) {
    for (const texts of [['exam'], ['/a/exam'], ['aaaaaa'], [first, 'exam', id]]) {
      assert.deepEqual(chosenEntries(list, texts), [{ id, contents }]);
    }
    assert.deepEqual(chosenEntries(list, [first]), [{ id: first, contents: [list[0]] }]);
  }
});
