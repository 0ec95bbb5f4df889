import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { closeSync, openSync, readdirSync, readSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { encodeInfo, encodeMetainfo, planContent } from '../../../bittorrent/metainfo-create.ts';
import { loadNative } from '../../../net/platform.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { LARGE_CONTENT_BYTES, Storage } from '../storage.ts';
import { inProcessScope } from '../testing/in-process-machine.ts';

const PIECE = 1024 * 1024;
const direct = await loadNative(() => import('../../disk/linux-direct-write.ts'));
const cache = await loadNative(() => import('../../disk/linux-cached-read.ts'));
const skip = !direct?.FILE_SYSTEMS.has(statfsSync(tmpdir()).type) && 'needs Linux, and temporary files on ext4 or XFS';

test('a piece of a large content bypasses the page cache if nobody will read it soon', { skip }, async (t) => {
  const layout = planContent('content', [{ path: [], length: LARGE_CONTENT_BYTES }], { pieceLength: PIECE });
  const data = randomBytes(PIECE);
  const info = encodeInfo(layout, Buffer.alloc(20 * layout.pieceCount, hash('sha1', data, 'buffer')), {
    isPrivate: false,
  });
  const sha1 = hash('sha1', info);
  const folder = temporaryFolder();
  const storage = new Storage(temporaryFolder(), inProcessScope());
  await storage.of(sha1).open({ sha1, folder, metainfo: encodeMetainfo(info) }, layout.pieceCount);
  const [bytes] = storage.placed(sha1).allocator(PIECE);
  bytes.set(data);
  const [isRight] = await storage
    .of(sha1)
    .write([{ piece: 3, bytes }], false)
    .finally(() => storage.close());
  const fd = openSync(join(folder, readdirSync(folder)[0]), 'r');
  t.after(() => closeSync(fd));
  assert.deepEqual([isRight, cache.isCached(fd, 3 * PIECE, PIECE)], [true, false]);
  const written = Buffer.alloc(PIECE);
  readSync(fd, written, 0, PIECE, 3 * PIECE);
  assert.ok(written.equals(bytes));
});
