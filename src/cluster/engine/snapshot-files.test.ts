import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { smallDisk, temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { SNAPSHOT_FOLDER, SnapshotFiles } from './snapshot-files.ts';

const CHUNK_BYTES = 10_000;

async function made(content: Uint8Array, index = 7): Promise<SnapshotFiles> {
  const files = new SnapshotFiles(temporaryFolder(), 0);
  await files.make(async (path) => {
    writeFileSync(path, content);
    return index;
  });
  return files;
}

/** Transfers a snapshot. `change` may corrupt a piece. */
async function carry(from: SnapshotFiles, to: SnapshotFiles, change = (data: Uint8Array) => data): Promise<string> {
  for (let offset = 0; ;) {
    const piece = await from.read(7, offset, CHUNK_BYTES);
    assert.ok(piece);
    const outcome = await to.stage(7, offset, change(piece.data), piece.last);
    if (piece.last) return outcome;
    assert.equal(outcome, 'partial');
    offset += piece.data.length;
  }
}

describe('SnapshotFiles', () => {
  it('transfers a file in pieces, and keeps it across a restart while the log begins after it', async () => {
    const content = randomBytes(45_000);
    const folder = temporaryFolder();
    const to = new SnapshotFiles(folder, 0);
    assert.equal(await carry(await made(content), to), 'complete');
    assert.equal(to.restored, undefined);
    const { index, path } = to.installed(7);
    assert.equal(index, 7);
    assert.deepEqual(readFileSync(path), content);
    writeFileSync(`${path}-journal`, 'of an interrupted migration');
    assert.partialDeepStrictEqual(new SnapshotFiles(folder, 7).restored, { index, path });
    assert.ok(existsSync(`${path}-journal`));
    assert.equal(new SnapshotFiles(folder, 8).restored, undefined);
    assert.throws(() => readFileSync(path), { code: 'ENOENT' });
    assert.ok(!existsSync(`${path}-journal`));
  });

  it('refuses a file that changed on the way, and accepts a second transfer', async () => {
    const from = await made(randomBytes(45_000));
    const to = new SnapshotFiles(temporaryFolder(), 0);
    let pieces = 0;
    const spoil = (data: Uint8Array) => (++pieces === 2 ? data.map((byte) => byte ^ 1) : data);
    assert.equal(await carry(from, to, spoil), 'corrupt');
    assert.equal(await carry(from, to), 'complete');
  });

  it('compresses files', async () => {
    const from = await made(Buffer.alloc(1_000_000, 'peer'));
    const piece = await from.read(7, 0, CHUNK_BYTES);
    assert.equal(piece?.last, true);
  });

  it('keeps only the newest snapshot, and reports any other as missing', async () => {
    const files = await made(randomBytes(100));
    await files.make(async (path) => {
      writeFileSync(path, 'newer');
      return 9;
    });
    assert.equal(await files.read(7, 0, CHUNK_BYTES), null);
    assert.ok(await files.read(9, 0, CHUNK_BYTES));
    assert.equal(await files.read(9, 1_000, CHUNK_BYTES), null);
  });

  it('leaves nothing behind if the disk is full, and keeps the snapshot before that', async (t) => {
    const disk = smallDisk(t, '4m');
    if (!disk) return;
    const files = new SnapshotFiles(disk.folder, 0);
    const make = (index: number, bytes: number) =>
      files.make(async (path) => {
        writeFileSync(path, randomBytes(bytes));
        return index;
      });
    await make(1, 1_000);
    // The file itself fits, but not the packed one next to it.
    for (const index of [2, 3]) await assert.rejects(make(index, 3_000_000), { code: 'ENOSPC' });
    assert.deepEqual(readdirSync(join(disk.folder, SNAPSHOT_FOLDER)), ['made-1']);
    assert.ok(await files.read(1, 0, CHUNK_BYTES));
  });
});
