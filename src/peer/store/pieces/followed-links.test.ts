import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { listEntries, makeEntries } from '../../disk/tree/testing/disk-tree.ts';

const ENTRIES = ['real/file', 'real/link -> file', 'real/here -> .', 'real/empty/', 'top -> real'];
const REFUSED = { code: 'LEADS_ELSEWHERE' };

test('files are read through just the links that the user has allowed', (t) => {
  const folder = makeEntries(temporaryFolder(), ...ENTRIES);
  const paths = ['real/file', 'top/file', 'top/link', 'top/here/file'].map((path) => path.split('/'));
  for (const [follows, allowed] of [
    [undefined, 1],
    ['top', 2],
    ['all', 4],
  ] as const) {
    const files = new DiskFiles({ folder, follows, readOnly: true });
    t.after(() => files.close());
    for (const path of paths.slice(0, allowed)) {
      const bytes = Buffer.alloc(files.stat(path)!.bytes);
      files.read(path, 0, bytes);
      assert.equal(bytes.toString(), 'real/file');
    }
    for (const path of paths.slice(allowed)) {
      assert.throws(() => files.stat(path), REFUSED);
      assert.throws(() => files.read(path, 0, Buffer.alloc(1)), REFUSED);
    }
  }
});

test('nothing is changed through an allowed link', () => {
  const folder = makeEntries(temporaryFolder(), ...ENTRIES);
  const before = listEntries(folder);
  const files = new DiskFiles({ folder, follows: 'all' });
  const [file, other] = [
    ['top', 'file'],
    ['top', 'other'],
  ];
  const changes = [
    () => files.write(file, 0, [Buffer.from('x')]),
    () => files.resize(file, 0),
    () => files.create(other, 1),
    () => files.createWith(other, Buffer.from('x'), { mode: 0o600 }),
    () => files.setAttributes(file, { mode: 0o600 }),
    () => files.rename(file, other, true),
    () => files.remove(file),
    () => files.removeFolder(['top', 'empty']),
  ];
  for (const change of changes) assert.throws(change, REFUSED);
  assert.deepEqual([listEntries(folder), readFileSync(join(folder, 'real/file'), 'utf8')], [before, 'real/file']);
});
