import assert from 'node:assert/strict';
import { Random } from '../../../../runtime/testing/random.ts';
import { EditingUser, entriesOf, FOLDER, readEntries } from './random-trees.ts';
import { type TestPlace, versionOf } from './test-place.ts';

// An update with every kind of step, for tests that interrupt it before each one.

export const OLD = entriesOf({
  same: 'same',
  'sub/changed': 'old',
  'edited.txt': 'old text',
  'gone/file': 'gone',
  'to-folder': 'file',
  'to-file/inner': 'inner',
  link: '-> same',
  'gone/renamed': 'has another path',
  one: 'swapped',
  two: 'swapped too',
});
export const NEW = entriesOf({
  same: 'same',
  'sub/changed': 'new',
  'edited.txt': 'new text',
  'to-folder/inner': 'other',
  'to-file': 'text',
  'fresh/renamed': 'has another path',
  one: 'swapped too',
  two: 'swapped',
  taken: 'published',
  link: '-> sub',
  empty: FOLDER,
});
export const VERSIONS = [versionOf(OLD), versionOf(NEW)];

/** Returns a user whose work in the old version conflicts with the new one in every way. */
export function userWithConflicts({ top }: TestPlace, seed: number): EditingUser {
  const user = new EditingUser(top, new Random(seed));
  user.edit('edited.txt', 'overwrite');
  for (const path of ['gone/mine', 'to-file/mine', 'taken', 'sub/mine']) user.add(path);
  return user;
}

export function assertReported({ top, kept }: TestPlace): void {
  for (const path of readEntries(top).keys()) {
    const isReported = kept.some(({ keptAs }) => keptAs === `lesson/${path}`);
    // The folder around it may have been renamed since.
    if (/^[^(]*\((edited|yours)[^/]*$/.test(path)) assert.ok(isReported, `${path} was not reported`);
  }
}
