import assert from 'node:assert/strict';
import { changedPaths } from '../../src/sharing/update/switch/change.ts';
import { parseRecord } from '../../src/sharing/update/switch/journal.ts';
import { JOURNAL } from '../../src/sharing/update/switch/journal-schemas.ts';
import { UpdateError } from '../../src/sharing/update/switch/update-error.ts';
import { anyList, anyText } from '../odd-values.ts';
import { assertSameAgain } from '../round-trip.ts';
import type { Target } from '../target.ts';

const SHA1 = '7'.repeat(40);

/** The journal of an update, which a later run reads from the work folder. */
export const updateRecords: Target = {
  name: 'update-records',
  covers: ['sharing/update/switch/journal.ts', 'sharing/update/work-folders/migrations/former-records.ts'],
  refusals: [UpdateError],
  tokens: ['../', '/', '\\u0000', 'null', '-1', '"format":4', '[]', '{}'],
  sample: (random) => {
    const path = () => `lesson/${random.pick(['a', 'b/c', anyText(random)])}`;
    const displaced = () => ({ path: path(), mark: random.pick([undefined, '3 17']), why: 'edited' as const });
    const looked = [[0, '3 17'] as const, [1, null] as const];
    const delta = random.pick([{ marks: ['3 17', null] }, { runs: [{ from: 0, to: 1, count: 2 }], looked }]);
    const metainfo = random.pick(['ZGU=', { base: 'a'.repeat(64), patch: 'ZGU=' }]);
    const files = { ...delta, foreign: [0], partial: [], have: 'gA==' };
    const journal = {
      from: SHA1,
      isRepair: random.chance(0.5),
      next: { sha1: SHA1, metainfo, renamed: [[0, ['a']]], unwanted: 'AA==', isOwnFolder: true, ...files },
      change: {
        leaving: anyList(random, 2, displaced),
        goneFolders: anyList(random, 2, path),
        newFolders: anyList(random, 2, path),
        arriving: anyList(random, 2, () => ({ ...displaced(), staged: SHA1 })),
        files: anyList(random, 2, () => ({ path: path(), mark: '3 17', mode: 0o644 })),
        folders: anyList(random, 2, () => ({ path: path(), mtimeUs: 17 })),
      },
      keptIn: random.pick([undefined, 'lesson (replaced)']),
      shown: random.pick([undefined, 3]),
      standIn: random.pick([undefined, { root: 'lesson', inode: '12', known: [['/a', '3 17']] }]),
    };
    return Buffer.from(JSON.stringify({ format: 1, ...journal }));
  },
  check(input) {
    const journal = parseRecord('journal', Buffer.from(input).toString(), JOURNAL);
    const { change, standIn } = journal;
    const touched = [...change.files, ...change.folders].map(({ path }) => path);
    for (const path of [...changedPaths(change), ...touched, standIn?.root ?? 'lesson', journal.keptIn ?? 'lesson']) {
      assert.doesNotMatch(path, /(?:^|\/)\.{0,2}(?:\/|$)/, 'it could lead outside the download folder');
    }
    assertSameAgain(parseRecord('journal', JSON.stringify({ format: 1, ...journal }), JOURNAL), journal);
  },
};
