import assert from 'node:assert/strict';
import { statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { hasBatchedCalls } from '../../net/platform.ts';
import { smallDisk, temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { DiskFiles, SYNC_ALL_FROM } from './disk-files.ts';
import { FileError } from './file-layer.ts';

function refusal(act: () => unknown): string {
  try {
    act();
  } catch (error) {
    assert.ok(error instanceof FileError, String(error));
    return error.code;
  }
  return 'done';
}
const MIB = 1024 * 1024;

describe('Files on a small disk', () => {
  it('are not synced with one call if a link leads to another disk', async (t) => {
    if (!hasBatchedCalls) return t.skip('needs the system calls of Linux');
    const disk = smallDisk(t, '64k');
    if (!disk) return;
    const folder = temporaryFolder();
    const syncFileSystem = t.mock.fn();
    const files = new DiskFiles({ folder, calls: { syncFileSystem } });
    const paths = Array.from({ length: SYNC_ALL_FROM }, (_, i) => [`${i % 3}`, `${i}`]);
    for (const path of paths) files.resize(path, 1);
    symlinkSync(disk.folder, join(folder, 'elsewhere'));
    assert.equal(
      refusal(() => files.sync([...paths, ['elsewhere', 'x']])),
      'LEADS_ELSEWHERE',
    );
    assert.equal(syncFileSystem.mock.callCount(), 0);
    files.close();
  });

  it('give back the reserved disk space if it is not enough', async (t) => {
    if (!hasBatchedCalls) return t.skip('needs the system calls of Linux');
    const { preallocate } = await import('./linux-file-calls.ts');
    const disk = smallDisk(t, '4m');
    if (!disk) return;
    const files = new DiskFiles({ folder: disk.folder, calls: { preallocate } });
    assert.equal(
      refusal(() => files.resize(['large'], 8 * MIB)),
      'DISK_FULL',
    );
    const { size, blocks } = statSync(join(disk.folder, 'large'));
    assert.deepEqual([size, blocks], [0, 0]);
    files.resize(['other'], 3 * MIB);
    files.close();
  });

  it('need space only for their data, and find out in advance if that does not fit', async (t) => {
    if (!hasBatchedCalls) return t.skip('needs the system calls of Linux');
    const { preallocate } = await import('./linux-file-calls.ts');
    const disk = smallDisk(t, '4m');
    if (!disk) return;
    const files = new DiskFiles({ folder: disk.folder, calls: { preallocate } });
    const create = (name: string) =>
      refusal(() => files.create([name], 128 * MIB, { mode: 0o644, holes: [{ start: MIB, end: 126 * MIB }] }));
    assert.deepEqual([create('image'), create('second')], ['done', 'DISK_FULL']);
    const used = ['image', 'second'].map((name) => statSync(join(disk.folder, name)).blocks * 512);
    assert.deepEqual([used, files.length(['image'])], [[3 * MIB, 0], 128 * MIB]);
    files.close();
  });

  it('report a full or read-only disk', (t) => {
    const disk = smallDisk(t, '64k');
    if (!disk) return;
    const files = new DiskFiles({ folder: disk.folder });
    files.resize(['a'], 1_000_000);
    assert.equal(
      refusal(() => files.write(['a'], 0, [new Uint8Array(500_000).fill(1)])),
      'DISK_FULL',
    );
    files.close();
    disk.readOnly();
    assert.equal(
      refusal(() => files.resize(['b'], 1)),
      'UNWRITABLE',
    );
    files.close();
  });
});
