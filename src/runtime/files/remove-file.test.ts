import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../testing/storage-faults.ts';
import { removeFile } from './remove-file.ts';

test('a link is deleted wherever it leads, and its target stays', () => {
  const top = temporaryFolder();
  mkdirSync(join(top, 'folder'));
  writeFileSync(join(top, 'file'), '');
  for (const target of ['folder', 'file', 'nothing', 'link']) {
    symlinkSync(target, join(top, 'link'));
    removeFile(join(top, 'link'));
    assert.deepEqual(readdirSync(top).sort(), ['file', 'folder']);
  }
});

test('a missing file is no error, but a folder is', () => {
  const top = temporaryFolder();
  removeFile(join(top, 'nothing'));
  assert.throws(() => removeFile(top));
});
