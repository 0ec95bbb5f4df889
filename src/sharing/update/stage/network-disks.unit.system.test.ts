import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { isDeletedName } from '../../../peer/disk/deleted-names.ts';
import { NetworkDisk } from './testing/network-disk.ts';
import { entriesOf, readEntries } from './testing/random-trees.ts';
import { TestPlace, versionOf } from './testing/test-place.ts';

const version = (number: number) =>
  entriesOf({ data: `data ${number}`, sheet: `sheet ${number}`, task: `task ${number}` });
const withoutDeleted = (top: string) => new Map([...readEntries(top)].filter(([name]) => !isDeletedName(name)));

async function begin(style = {}) {
  const place = new TestPlace(() => ({}));
  place.style = style;
  await place.update(versionOf(entriesOf({ ...Object.fromEntries(version(1)), 'old/notes': 'notes' })));
  return place;
}

for (const [kind, style] of [
  ['nfs', {}],
  ['nfs', { isAtomic: true }],
  ['nfs', { onReplaced: 'keep' }],
  ['smb', {}],
  ['smb', { onReplaced: 'keep' }],
]) {
  test(`on ${kind} with ${JSON.stringify(style)}, files that stay open block no version, and are no edits`, async (t) => {
    const place = await begin(style);
    const disk = new NetworkDisk(t, kind);
    disk.open(join(place.top, 'old/notes'));
    for (const number of [2, 3, 4, 5]) {
      disk.open(join(place.top, 'sheet'));
      await place.update(versionOf(version(number)));
      assert.deepEqual([withoutDeleted(`${place.top}/`), place.kept], [version(number), []]);
    }
    disk.closeAll(place.place.folder);
    assert.deepEqual(readEntries(`${place.top}/`), version(5));
    await place.update(versionOf(version(6)));
    const all = readdirSync(place.place.folder, { recursive: true });
    assert.deepEqual(
      all.filter((path) => path.includes('trash-')),
      [],
    );
  });
}

test('on SMB, an update changes nothing while a program has one of its files open', {
  skip: process.platform !== 'linux',
}, async (t) => {
  const place = await begin();
  new NetworkDisk(t, 'smb');
  const before = readEntries(place.top);
  for (const path of ['sheet', 'old/notes']) {
    const fd = openSync(join(place.top, path), 'r');
    const viewer = spawn('sleep', ['600'], { stdio: [fd, 'ignore', 'ignore'] });
    t.after(() => viewer.kill());
    closeSync(fd);
    const message = new RegExp(`^lesson/${path} is open`);
    await assert.rejects(place.update(versionOf(version(2))), { code: 'FILE_OPEN', message });
    assert.deepEqual(readEntries(place.top), before);
    viewer.kill();
    await once(viewer, 'exit');
  }
  await place.update(versionOf(version(2)));
  assert.deepEqual([readEntries(place.top), place.kept], [version(2), []]);
});

test('an open file stays if the disk refuses to move it, and the update finishes once it is closed', async (t) => {
  const place = await begin();
  const disk = new NetworkDisk(t, 'windows');
  disk.open(join(place.top, 'sheet'));
  await assert.rejects(place.update(versionOf(version(2))), { code: 'FILE_OPEN', message: /^lesson\/sheet is open/ });
  assert.equal(readFileSync(join(place.top, 'sheet'), 'utf8'), 'sheet 1');
  disk.closeAll(place.place.folder);
  await place.recover();
  assert.deepEqual([readEntries(place.top), place.kept], [version(2), []]);
});
