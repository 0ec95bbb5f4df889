import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import type { Seal } from '../base/sealed-files.ts';
import { statesOf, testContent } from '../testing/test-content.ts';
import { keepCached } from '../testing/test-page-cache.ts';
import { CachedFiles, MAX_CACHED_FILES } from './cached-files.ts';

const PIECE = 16 * 1024;

describe('Cached files', { skip: process.platform !== 'linux' }, () => {
  const content = testContent([{ path: [], length: 100_000 }], { pieceLength: PIECE });
  const { sha1, info } = content;
  const buffer = () => new Uint8Array(new SharedArrayBuffer(50_000));

  it('are read immediately, unless they are not cached, truncated or changed', async (t) => {
    const folder = temporaryFolder();
    let seals: Seal[] | undefined;
    const files = CachedFiles.open({ sha1, folder, info }, (index) => seals?.[index] ?? null)!;
    t.after(() => files.close());
    const fullPath = join(folder, info.name);
    const write = (bytes: Uint8Array) => {
      writeFileSync(fullPath, bytes);
      keepCached(fullPath);
    };
    write(content.bytes.subarray(0, 40_000));
    await CachedFiles.makeReady();
    assert.ok(CachedFiles.isReady);
    assert.ok(files.read(0, buffer().subarray(0, 40_000)));
    assert.equal(files.read(0, buffer()), false);
    write(content.bytes);
    const into = buffer();
    assert.ok(files.read(30_000, into));
    assert.deepEqual(Buffer.from(into), Buffer.from(content.bytes.subarray(30_000, 80_000)));
    seals = statesOf(info, new DiskFiles({ folder }));
    assert.ok(files.read(0, into));
    write(content.bytes.toReversed());
    await until(() => !files.read(0, into));
    seals = ['writing'];
    assert.ok(files.read(0, into));
  });

  it('can be sent directly within one file, while they are cached and unchanged', async (t) => {
    const folder = temporaryFolder();
    const two = testContent(
      [
        { path: ['a'], length: 60_000 },
        { path: ['b'], length: 40_000 },
      ],
      { pieceLength: PIECE },
    );
    let seals: Seal[] | undefined;
    const files = CachedFiles.open({ sha1: two.sha1, folder, info: two.info }, (index) => seals?.[index] ?? null)!;
    t.after(() => files.close());
    await CachedFiles.makeReady();
    const [a, b] = [...two.info.files].map(({ path }) => join(folder, ...path));
    mkdirSync(dirname(a), { recursive: true });
    for (const [index, path] of [a, b].entries()) writeFileSync(path, two.file(index));
    const range = files.range(61_000, 30_000);
    if (range === undefined) return t.skip('this kernel cannot tell what is cached (needs cachestat, Linux 6.5)');
    assert.equal(range.offset, 1_000);
    assert.equal(range.length, 30_000);
    const read = Buffer.alloc(30_000);
    readSync(range.file, read, 0, read.length, range.offset);
    assert.deepEqual(read, Buffer.from(two.bytes.subarray(61_000, 91_000)));
    assert.equal(files.range(59_000, 2_000), undefined, 'of two files');
    assert.equal(files.range(90_000, 20_000), undefined, 'behind the end');
    // Drop the file from the page cache.
    execFileSync('dd', [`of=${b}`, 'oflag=nocache', 'conv=notrunc,fdatasync', 'count=0', 'status=none']);
    // The system may load it again between the two calls.
    await until(() => (files.range(61_000, 30_000) === undefined) === !files.read(61_000, read));
    seals = statesOf(two.info, new DiskFiles({ folder }));
    writeFileSync(a, two.file(0).toReversed());
    await until(() => files.range(0, 10_000) === undefined);
    rmSync(b);
    await until(() => files.range(61_000, 30_000) === undefined);
  });

  it('are left to the reading thread if there are many files or no folder', () => {
    const folder = temporaryFolder();
    mkdirSync(join(folder, 'there'));
    const many = Array.from({ length: MAX_CACHED_FILES + 1 }, (_, i) => ({ path: [`${i}`], length: 1 }));
    const { info: ofMany, sha1: many1 } = testContent(many, { pieceLength: PIECE });
    assert.equal(
      CachedFiles.open({ sha1: many1, folder, info: ofMany }, () => null),
      undefined,
    );
    assert.equal(
      CachedFiles.open({ sha1, folder: join(folder, 'none'), info }, () => null),
      undefined,
    );
  });
});

/** Waits until the condition holds. The timeout of the test ends a wait that is too long. */
async function until(isSo: () => boolean): Promise<void> {
  while (!isSo()) await new Promise((resolve) => setTimeout(resolve, 5));
}
