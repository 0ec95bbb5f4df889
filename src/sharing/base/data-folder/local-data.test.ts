import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { LocalData } from './local-data.ts';

test('each data folder and each machine has a local folder of its own', () => {
  const parent = temporaryFolder();
  new LocalData('/home/a', 'pc-1', parent).create();
  const exists = (data, machine) => new LocalData(data, machine, parent).exists;
  assert.deepEqual(
    [exists('/home/a', 'pc-1'), exists('/home/a', 'pc-2'), exists('/home/b', 'pc-1')],
    [true, false, false],
  );
});

test('later files get sticky too, but none behind a link', { skip: process.platform !== 'linux' }, async (t) => {
  const { scope, clock } = testScope(t);
  const elsewhere = temporaryFolder();
  const local = new LocalData('/home/a', 'pc-1', temporaryFolder());
  local.create();
  local.protect(scope);
  const files = [join(local.path, 'later'), join(elsewhere, 'essay')];
  for (const file of files) writeFileSync(file, '', { mode: 0o600 });
  symlinkSync(elsewhere, join(local.path, 'folder'));
  symlinkSync(files[1], join(local.path, 'file'));
  await clock.advance(3_600_000);
  const modes = files.map((file) => statSync(file).mode & 0o7777);
  assert.deepEqual(modes, [0o1600, 0o600]);
});

test('a folder that others could change is never used', () => {
  const elsewhere = temporaryFolder();
  const open = (folder) => {
    mkdirSync(folder);
    chmodSync(folder, 0o777);
  };
  for (const prepare of [open, (folder) => symlinkSync(elsewhere, folder)]) {
    const local = new LocalData('/home/a', 'pc-1', temporaryFolder());
    prepare(dirname(local.path));
    assert.equal(local.create(), false);
    assert.deepEqual([local.exists, readdirSync(dirname(local.path))], [false, []]);
  }
});
