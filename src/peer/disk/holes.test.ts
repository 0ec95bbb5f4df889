import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { loadNative } from '../../net/platform.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { encodeManifest } from '../base/manifest/encode-manifest.ts';
import { testManifest } from '../base/manifest/testing/test-manifest.ts';
import { PIECE, TestCopy, usedBytes } from '../store/testing/test-copy.ts';
import { DiskFiles } from './disk-files.ts';
import { MIN_HOLE_BYTES } from './holes.ts';

const native = (await loadNative(() => import('./linux-file-calls.ts'))) ?? {};
const IMAGE = Buffer.concat([randomBytes(PIECE), Buffer.alloc(40 * PIECE), randomBytes(PIECE), Buffer.alloc(PIECE)]);
/** The first file makes all pieces end in the middle of the image's blocks. */
const FILES = { a: 'odd', image: IMAGE };
const MOST_BYTES = 2 * PIECE + 2 * MIN_HOLE_BYTES;

describe('Runs of zeros', () => {
  it('replace exactly the bytes that they are written over, with and without a call that makes holes', async () => {
    const folder = temporaryFolder();
    const runs = fc.array(fc.tuple(fc.constantFrom(0, 0, 7), fc.nat(3 * MIN_HOLE_BYTES)), { maxLength: 4 });
    const bytesOf = (all: [number, number][]) => Buffer.concat(all.map(([byte, length]) => Buffer.alloc(length, byte)));
    await fc.assert(
      fc.property(runs, runs, fc.nat(10_000), fc.boolean(), (before, written, offset, isNative) => {
        const bytes = bytesOf(written);
        const expected = Buffer.concat([bytesOf(before), Buffer.alloc(offset + bytes.length, 9)]);
        writeFileSync(join(folder, 'file'), expected);
        const files = new DiskFiles({ folder, calls: isNative ? native : {} });
        files.write(
          ['file'],
          offset,
          written.map((run) => bytesOf([run])),
        );
        files.close();
        expected.set(bytes, offset);
        assert.ok(readFileSync(join(folder, 'file')).equals(expected));
      }),
      { numRuns: 100 },
    );
  });

  for (const hasManifest of [true, false]) {
    const name = hasManifest ? 'never take disk space' : 'give their space back without a manifest';
    it(name, { skip: process.platform !== 'linux' }, async (t) => {
      const copy = new TestCopy(t, FILES);
      await copy.begin();
      if (hasManifest) await copy.giveManifest();
      await copy.put([0]);
      if (hasManifest) assert.ok(usedBytes(copy.part('image')) <= MOST_BYTES);
      await copy.put(copy.pieces.toReversed());
      assert.deepEqual(await copy.complete(), []);
      assert.ok(usedBytes(copy.path('image')) <= MOST_BYTES, `${usedBytes(copy.path('image'))} bytes`);
      assert.ok(readFileSync(copy.path('image')).equals(IMAGE));
    });
  }

  it('become holes among pieces that are written together', { skip: process.platform !== 'linux' }, async (t) => {
    const copy = new TestCopy(t, FILES);
    await copy.begin();
    await Promise.all(copy.pieces.map((piece) => copy.put([piece])));
    await copy.complete();
    assert.ok(usedBytes(copy.path('image')) <= MOST_BYTES);
    assert.ok(readFileSync(copy.path('image')).equals(IMAGE));
  });

  it('that a manifest invents do not change the bytes', async (t) => {
    const bytes = randomBytes(4 * PIECE);
    const copy = new TestCopy(t, { image: bytes });
    await copy.begin();
    const { parts } = testManifest({ image: Buffer.alloc(bytes.length) });
    await copy.storage.of(copy.sha1).saveManifest(encodeManifest(copy.tree.info, parts));
    await copy.complete();
    assert.ok(readFileSync(copy.path('image')).equals(bytes));
  });
});
