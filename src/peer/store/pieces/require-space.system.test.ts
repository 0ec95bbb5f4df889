import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { smallDisk } from '../../../runtime/testing/storage-faults.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { noise } from '../../base/manifest/testing/test-data.ts';
import { rulesOfDisk } from '../../disk/disk-rules.ts';
import { PIECE, TestCopy } from '../testing/test-copy.ts';

const FULL = { code: 'DISK_FULL', message: /needs 1.5 MiB more, but only 1.0 MiB are free/ };
const HALF_MIB = noise(8 * PIECE);
const FILES = { a: HALF_MIB, b: HALF_MIB, 'sub/c': HALF_MIB };

/** Defines a test with a download to a disk of 1 MiB. */
function onSmallDisk(
  name: string,
  files: Record<string, Uint8Array>,
  check: (copy: TestCopy, grow: (size: string) => void) => Promise<void>,
) {
  it(name, async (t: TestContext) => {
    const disk = smallDisk(t, '1m');
    if (!disk) return;
    const copy = new TestCopy(t, files, disk.folder);
    // The store must close before the disk is unmounted.
    await check(copy, disk.grow).finally(() => copy.storage.close());
  });
}

describe('A download that is larger than the free space', () => {
  onSmallDisk('is refused before it starts, and runs once there is room', FILES, async (copy, grow) => {
    await assert.rejects(copy.begin({ manifest: copy.tree.manifest.bytes }), FULL);
    assert.deepEqual(readdirSync(copy.folder), []);
    grow('1536k');
    await copy.storage.of(copy.sha1).claim();
    await copy.complete();
  });

  onSmallDisk('is refused at each write if it has no manifest', FILES, async (copy) => {
    await copy.begin();
    for (const piece of [0, 1]) await assert.rejects(copy.put([piece]), FULL);
    assert.deepEqual(readdirSync(copy.folder), []);
  });

  onSmallDisk('runs if the wanted files fit', FILES, async (copy) => {
    await copy.open();
    const unwanted = new Bitfield(3);
    unwanted.add(2);
    await copy.storage.of(copy.sha1).choose(unwanted);
    await copy.storage.of(copy.sha1).claim();
    await copy.put(copy.pieces.slice(0, 16));
  });

  onSmallDisk('resumes in the space that it has reserved', { a: HALF_MIB, b: HALF_MIB }, async (copy) => {
    await copy.begin();
    await copy.put([0, 8]);
    await copy.begin();
    await copy.complete();
  });

  onSmallDisk('counts on the space of the files that it replaces', { a: HALF_MIB, b: HALF_MIB }, async (copy) => {
    mkdirSync(copy.path());
    writeFileSync(copy.path('a'), HALF_MIB.toReversed());
    await copy.begin({}, true);
    await copy.put([0]);
  });

  const stripe = Buffer.concat([noise(8_192), Buffer.alloc(2 * PIECE - 8_192)]);
  const image = Buffer.concat([Buffer.alloc(PIECE - 4_096), ...new Array(20).fill(stripe)]);
  onSmallDisk('runs if a late manifest shows holes in all its pieces', { image }, async (copy) => {
    await copy.begin();
    await copy.giveManifest();
    await copy.complete();
  });

  const zeros = Buffer.alloc(8 * PIECE);
  onSmallDisk('runs if the torrent shows enough zeros', { a: zeros, b: zeros, c: HALF_MIB }, async (copy) => {
    await copy.begin();
    await copy.complete();
  });

  onSmallDisk('runs if another disk inside its folder takes the rest', FILES, async (copy) => {
    mkdirSync(copy.path('sub'), { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'swarmkeeper-test', copy.path('sub')]);
    await copy.begin();
    await copy.complete();
  });
});

onSmallDisk('A disk without free inodes is not taken for one that ignores case', FILES, async ({ folder }) => {
  execFileSync('mount', ['-o', 'remount,nr_inodes=3', folder]);
  assert.throws(() => rulesOfDisk(folder, [['a'], ['A']]), { code: 'DISK_FULL' });
});
