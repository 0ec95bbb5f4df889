import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../testing/storage-faults.ts';
import { makeFolder } from './make-folder.ts';
import { createPrivateFile, makePrivate } from './private-files.ts';

const posixOnly = { skip: process.platform === 'win32' && 'Windows has no modes' };
const modeOf = (path: string) => (statSync(path).mode & 0o777).toString(8);

test('private files and folders have the same mode, whatever the umask', posixOnly, (t) => {
  const before = process.umask(0);
  t.after(() => process.umask(before));
  const root = temporaryFolder();
  for (const umask of [0, 0o022, 0o277]) {
    process.umask(umask);
    const folder = join(root, `${umask}`, 'inner');
    makeFolder(folder, 0o700);
    createPrivateFile(join(folder, 'file'));
    assert.deepEqual([join(folder, '..'), folder, join(folder, 'file')].map(modeOf), ['700', '700', '600']);
  }
});

test('ignores paths that do not exist or belong to the system', () => {
  makePrivate(join(temporaryFolder(), 'missing'));
  makePrivate('/proc/self/status');
});
