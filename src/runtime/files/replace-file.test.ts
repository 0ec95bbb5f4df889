import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../testing/storage-faults.ts';
import { replaceFile, replaceFileSync } from './replace-file.ts';

for (const replace of [replaceFile, replaceFileSync]) {
  test(`${replace.name} leaves only the new, private file, also after a crash`, async () => {
    const folder = temporaryFolder();
    const path = join(folder, 'state');
    for (const name of [path, `${path}.part`]) writeFileSync(name, 'old and longer', { mode: 0o644 });
    await replace(path, 'new');
    assert.deepEqual([readdirSync(folder), readFileSync(path, 'utf8')], [['state'], 'new']);
    if (process.platform !== 'win32') assert.equal(statSync(path).mode & 0o077, 0);
  });

  test(`${replace.name} leaves nothing behind if it fails`, async () => {
    const folder = temporaryFolder();
    mkdirSync(join(folder, 'state', 'inner'), { recursive: true });
    await assert.rejects(async () => await replace(join(folder, 'state'), 'new', { hasOtherWriters: true }));
    assert.deepEqual(readdirSync(folder), ['state']);
  });
}

test('the old file stays if writing the new one fails halfway', async () => {
  const folder = temporaryFolder();
  const path = join(folder, 'state');
  writeFileSync(path, 'old');
  const write = async (part: string) => {
    writeFileSync(part, 'ne');
    throw new Error('the disk is full');
  };
  await assert.rejects(replaceFile(path, write), /the disk is full/);
  assert.deepEqual([readdirSync(folder), readFileSync(path, 'utf8')], [['state'], 'old']);
});
