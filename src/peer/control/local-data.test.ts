import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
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
