import assert from 'node:assert/strict';
import { randomFillSync } from 'node:crypto';
import { closeSync, ftruncateSync, openSync, readFileSync, statfsSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { loadNative } from '../../net/platform.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';

const MIB = 1024 * 1024;
const native = await loadNative(() => import('./linux-direct-write.ts'));
const cache = await loadNative(() => import('./linux-cached-read.ts'));
const pages = await loadNative(() => import('./linux-huge-pages.ts'));
const skip = !native?.FILE_SYSTEMS.has(statfsSync(tmpdir()).type) && 'needs Linux, and temporary files on ext4 or XFS';

const randomBytes = (length: number) => randomFillSync(pages.alignedBuffers(length)[0]);

function emptyFile(t: TestContext, bytes: number) {
  const path = join(temporaryFolder(), 'file');
  const fd = openSync(path, 'w+');
  t.after(() => closeSync(fd));
  ftruncateSync(fd, bytes);
  return { path, fd };
}

describe('Direct writes', { skip }, () => {
  it('bypass the page cache, replace what it had, and leave the file open for other writes', (t) => {
    const { path, fd } = emptyFile(t, 6 * MIB);
    const bytes = randomBytes(6 * MIB);
    readFileSync(path);
    writeSync(fd, bytes, 0, 100, 0);
    assert.equal(new native.DirectWrites().write(fd, MIB, bytes.subarray(MIB)), true);
    assert.equal(cache.isCached(fd, MIB, 5 * MIB), false);
    writeSync(fd, bytes, 100, MIB - 100, 100);
    assert.ok(readFileSync(path).equals(bytes));
  });

  it('leave out short pieces, those between sectors, and those with holes', (t) => {
    const { fd } = emptyFile(t, 2 * MIB);
    const direct = new native.DirectWrites();
    assert.equal(direct.write(fd, 0, randomBytes(64 * 1024)), false);
    assert.equal(direct.write(fd, 1, randomBytes(MIB)), false);
    assert.equal(direct.write(fd, 0, randomBytes(MIB - 1)), false);
    assert.equal(direct.write(fd, 0, randomBytes(MIB + 1).subarray(1)), false);
    assert.equal(direct.write(fd, 0, randomBytes(MIB)), true);
    assert.equal(direct.write(fd, 0, randomBytes(MIB).fill(0, MIB / 2)), false);
  });

  it('end on a slow disk, but not after a short stall', (t) => {
    const { fd } = emptyFile(t, MIB);
    const bytes = randomBytes(MIB);
    let [nowMs, stepMs] = [0, 0];
    const direct = new native.DirectWrites(() => (nowMs += stepMs));
    const taking = (ms: number) => {
      stepMs = ms;
      return direct.write(fd, 0, bytes);
    };
    const { MOST_LAG_MS } = native;
    assert.deepEqual([MOST_LAG_MS, 0, MOST_LAG_MS, 0, 0].map(taking), [true, true, true, false, false]);
  });
});
