import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import {
  chownSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { tableOf } from '../../../bittorrent/files/table-builder.ts';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { DiskFiles, SYNC_ALL_FROM } from '../../disk/disk-files.ts';
import { FileError } from '../../disk/file-layer.ts';
import { isOwnName } from '../../disk/tree/own-names.ts';
import { MAX_CACHED_FILES } from '../reading/cached-files.ts';
import { PIECE, TestCopy } from '../testing/test-copy.ts';
import { KillableDownload } from '../testing/test-download.ts';
import { writePiece } from '../testing/write-pieces.ts';
import { PartNames, partName, partTag } from './part-names.ts';
import { RECHECK_MS } from './sealed-files.ts';

const SHA1 = '0123456789abcdef0123456789abcdef01234567';
const MINE = 'my own notes';
/** Piece 1 has the end of `a`, all of `b`, and the start of `c`. */
const THREE = { a: randomBytes(1.5 * PIECE), b: randomBytes(100), c: randomBytes(2 * PIECE) };
const inTheWay = { code: 'FILE_EXISTS', message: /^tree(\/\w+)? (already exists|was changed after)/ };

describe('Temporary names', () => {
  it('are never shared, and fit every disk even if the final names have 255 bytes and begin alike', () => {
    assert.equal(partName('big.iso', '01234567', 3), 'big.iso.01234567.swarmkeeper-part');
    const names = ['a', 'b'].map((end, index) => partName('\u00e9'.repeat(127) + end, '01234567', index + 199_998));
    assert.notEqual(names[0], names[1]);
    for (const name of names) assert.ok(Buffer.byteLength(name) <= 143 && isOwnName(name), name);
  });

  it('differ from all names of a torrent, even if its author has guessed the first digits of its sha1', () => {
    const filesAt = (...paths: string[][]) =>
      tableOf(
        'top',
        paths.map((path) => ({ path, length: 1 })),
      );
    const twin = partName('a', partTag(filesAt(['a']), SHA1), 0);
    for (const path of [[twin], [twin.toUpperCase()], [twin, 'inside']]) {
      assert.equal(partTag(filesAt(['a'], path), SHA1), SHA1);
    }
  });

  it('lead a reader to the final name only if the file is being renamed', () => {
    const files = tableOf('a', [{ path: [], length: 1 }]);
    const writer = new PartNames(files, SHA1);
    const reader = new PartNames(files, SHA1, writer.shared);
    const read = () =>
      reader.use(0, ([name]) => {
        if (name !== 'a') throw new FileError('MISSING', name, 'gone');
        return name;
      });
    writer.setPart(0, true);
    assert.throws(read, { code: 'MISSING' });
    writer.rename(0, () => read() === 'a');
    assert.deepEqual([writer.isPart(0), read()], [false, 'a']);
  });
});

describe('An unfinished file', { concurrency: true }, () => {
  it('has a temporary name, across restarts, while complete ones get theirs; all can be deleted', async (t) => {
    const copy = new TestCopy(t, THREE);
    const part = (name: string) => partName(name, copy.sha1.slice(0, 8), 0);
    await copy.begin();
    await copy.put([1]);
    assert.deepEqual([...(await copy.begin()).have], [1]);
    assert.deepEqual(copy.files(), [part('a'), 'b', part('c')]);
    await copy.storage.of(copy.sha1).markAllUnverified();
    assert.deepEqual(await Promise.all([0, 1].map((piece) => copy.storage.of(copy.sha1).check(piece))), [false, true]);
    await copy.put([0]);
    assert.deepEqual([...(await copy.open()).unverified], [], 'renaming is no edit');
    assert.deepEqual(copy.files(), ['a', 'b', part('c')]);
    await copy.storage.remove(copy.sha1, true);
    assert.deepEqual(readdirSync(copy.folder), []);
  });

  for (const folders of [1, SYNC_ALL_FROM]) {
    it(`can be completed after the user has taken away one of ${folders} folders that were just finished`, async (t) => {
      const finished = Object.fromEntries(Array.from({ length: folders }, (_, i) => [`d${i}/a`, randomBytes(PIECE)]));
      const copy = new TestCopy(t, { ...finished, z: THREE.c });
      await copy.begin();
      await copy.put(copy.pieces.slice(0, folders));
      // This ends the group.
      await copy.storage.liveRecord(copy.sha1);
      rmSync(copy.path('d0'), { recursive: true });
      await copy.put(copy.pieces.slice(folders));
      assert.deepEqual(await copy.storage.of(copy.sha1).finish(true), [0]);
    });
  }

  it('may have a name of 255 bytes', async (t) => {
    const names = ['a', 'b'].map((end) => 'x'.repeat(254) + end);
    const copy = new TestCopy(t, { [names[0]]: THREE.a, [names[1]]: THREE.c });
    await copy.begin();
    await copy.put([1]);
    assert.deepEqual([...(await copy.begin()).have], [1]);
    await copy.complete();
    assert.deepEqual(copy.files(), names);
    assert.deepEqual(await copy.read(), copy.tree.data);
  });

  it('has its final name in a sequential download, unless it is not wanted', async (t) => {
    const copy = new TestCopy(t, THREE);
    await copy.begin();
    await copy.put([0]);
    await copy.open({ isSequential: true });
    const unwanted = new Bitfield(3);
    unwanted.add(2);
    await copy.storage.of(copy.sha1).choose(unwanted);
    await copy.storage.of(copy.sha1).claim();
    assert.deepEqual(copy.files(), ['a']);
    await copy.put([1]);
    assert.deepEqual(await copy.storage.of(copy.sha1).finish(true), []);
    assert.deepEqual(
      ['a', 'b', 'c'].map((name) => existsSync(copy.path(name))),
      [true, true, false],
    );
    assert.ok(existsSync(copy.part('c')));
  });

  it('is resumed by a peer that has lost its database', async (t) => {
    const first = new TestCopy(t, THREE);
    await first.begin();
    await first.put([0, 2]);
    await first.close();
    const second = new TestCopy(t, THREE, first.folder);
    assert.deepEqual([...(await second.begin()).have], [0, 2]);
    await second.complete();
    const [{ folder, savedAs }] = await second.storage.contents();
    const removal = { place: { folder, savedAs: savedAs! }, sha1s: [second.sha1] };
    const { deleted, kept } = await second.storage.planRemoval(removal);
    assert.deepEqual([deleted.length, kept], [3, []]);
  });

  it('keeps both its names from other contents', async (t) => {
    const copy = new TestCopy(t, { '': THREE.c });
    await copy.begin();
    await copy.put([0]);
    await copy.close();
    const savedAs = async (name: string) => {
      const { metainfo, info } = testManifest({ '': 'another content' }, { name });
      const other = { sha1: formatInfoHash(info.infoHash), folder: copy.folder, metainfo };
      return (await copy.storage.of(other.sha1).open(other, info.pieceCount)).savedAs;
    };
    assert.equal(await savedAs('tree'), 'tree (2)');
    assert.equal(await savedAs(basename(copy.part())), `tree.${copy.sha1.slice(0, 8)}.swarmkeeper_part`);
  });

  it('is not one that another user has put in its place', { skip: process.getuid?.() !== 0 }, async (t) => {
    const copy = new TestCopy(t, { '': THREE.c });
    writeFileSync(copy.part(), '');
    chownSync(copy.part(), 65_534, 65_534);
    await assert.rejects(copy.begin(), { code: 'FILE_EXISTS' });
    await assert.rejects(copy.put(), { code: 'FILE_EXISTS' });
    assert.equal(readFileSync(copy.part()).length, 0);
  });

  for (const others of [0, MAX_CACHED_FILES]) {
    it(`is still uploaded, and not hashed again, after it is renamed between two calls, among ${others} others`, async (t) => {
      const more = Object.fromEntries(Array.from({ length: others }, (_, i) => [`d${i}`, 'x']));
      const copy = new TestCopy(t, { ...THREE, ...more });
      await copy.begin();
      await copy.put();
      assert.deepEqual(await copy.read(), copy.tree.data);
      await waitFor('the end of the group', () => !copy.files().some(isOwnName));
      await sleep(RECHECK_MS + 1);
      assert.deepEqual(await copy.read(), copy.tree.data);
      assert.deepEqual([copy.questions, await copy.storage.of(copy.sha1).finish(true)], [0, []]);
    });
  }
});

describe("A user's file under the final name", { concurrency: true }, () => {
  it('stays if it appears during the download, which then needs no more data once it is gone', async (t) => {
    const copy = new TestCopy(t, THREE);
    await copy.begin();
    await copy.put([0]);
    writeFileSync(copy.path('a'), MINE);
    await assert.rejects(copy.complete(), inTheWay);
    assert.deepEqual(await copy.read(), copy.tree.data);
    await assert.rejects(copy.begin(), inTheWay);
    assert.equal(readFileSync(copy.path('a'), 'utf8'), MINE);
    rmSync(copy.path('a'));
    const { have, isSettled } = await copy.begin();
    assert.deepEqual([have.isFull, isSettled], [true, false]);
    await copy.storage.of(copy.sha1).finish(true);
    assert.deepEqual(readFileSync(copy.path('a')), THREE.a);
  });

  it('stays until its replacement is complete, which takes over its correct pieces', async (t) => {
    const copy = new TestCopy(t, { '': randomBytes(3 * PIECE) });
    const mine = Buffer.from(copy.tree.data).fill('x', PIECE + 5);
    writeFileSync(copy.path(), mine);
    await copy.begin({}, true);
    await copy.put([1]);
    assert.deepEqual([...(await copy.begin({ isSequential: true }, true)).have], [0, 1]);
    assert.deepEqual(readFileSync(copy.path()), mine);
    await copy.complete();
    assert.deepEqual([readdirSync(copy.folder), readFileSync(copy.path())], [['tree'], copy.tree.data]);
  });

  it('is replaced by the next run, and its part can be deleted, after a kill in the first group', (t) => {
    for (const correct of [0, 1]) {
      const download = new KillableDownload(t, [{ path: [], length: 3 * PIECE }], PIECE);
      const mine = Buffer.from(download.content.bytes).fill('x', correct * PIECE);
      const path = download.write('content', mine);
      download.restart();
      download.store.claim(true);
      writePiece(download.store, 1, download.content.piece(1));
      download.restart();
      assert.deepEqual([download.store.deletable(), readFileSync(path).equals(mine)], [[0], true]);
      download.store.claim(true);
      download.putAll();
      download.assertComplete();
      assert.deepEqual(readdirSync(download.folder), ['content']);
    }
  });

  it('is shared in spite of a part that an abandoned download has left, and can be restored on request', async (t) => {
    const copy = new TestCopy(t, { '': THREE.c });
    writeFileSync(copy.part(), Buffer.alloc(THREE.c.length));
    writeFileSync(copy.path(), THREE.c);
    await copy.open({ isShared: true });
    await copy.close();
    utimesSync(copy.path(), 1, 1);
    assert.deepEqual([...(await copy.open()).have], copy.pieces);
    await copy.close();
    writeFileSync(copy.path(), MINE, { flag: 'r+' });
    await copy.begin({}, true);
    await copy.complete();
    assert.deepEqual([readdirSync(copy.folder), readFileSync(copy.path()).equals(THREE.c)], [['tree'], true]);
  });

  it('stays if the user edits it after allowing to replace it, or deletes the download', async (t) => {
    const copy = new TestCopy(t, { '': THREE.c });
    writeFileSync(copy.path(), 'old');
    await copy.begin({}, true);
    writeFileSync(copy.path(), MINE);
    await assert.rejects(copy.complete(), inTheWay);
    await copy.storage.remove(copy.sha1, true);
    assert.deepEqual([readdirSync(copy.folder), readFileSync(copy.path(), 'utf8')], [['tree'], MINE]);
  });

  it('is not replaced on a system without a call for that, and a kill in the middle leaves no second name', (t) => {
    const files = new DiskFiles({ folder: temporaryFolder() });
    for (const name of ['a', 'b']) writeFileSync(join(files.folder, name), name);
    assert.deepEqual([files.rename(['a'], ['b'], false), files.rename(['a'], ['c'], false)], [false, true]);
    assert.deepEqual(readdirSync(files.folder).sort(), ['b', 'c']);
    assert.equal(readFileSync(join(files.folder, 'b'), 'utf8'), 'b');

    const download = new KillableDownload(t, [{ path: [], length: 100 }]);
    download.putAll();
    linkSync(join(download.folder, 'content'), join(download.folder, ...download.store.names.partPath(0)));
    download.restart();
    download.store.claim();
    assert.deepEqual([readdirSync(download.folder), download.store.have.isFull], [['content'], true]);
  });
});

describe('A shared content whose source has vanished', () => {
  it('gets neither a folder nor a file, until the user asks for a download', async (t) => {
    const copy = new TestCopy(t, { a: THREE.a, 'empty?': '' }, join(temporaryFolder(), 'drive'));
    await assert.rejects(copy.open({ isShared: true }), { code: 'MISSING' });
    mkdirSync(copy.path(), { recursive: true });
    writeFileSync(copy.path('a'), THREE.a);
    await copy.open({ isShared: true });
    await copy.storage.of(copy.sha1).finish(true);
    assert.deepEqual(copy.files(), ['a']);
    await copy.close();
    rmSync(copy.folder, { recursive: true });
    await assert.rejects(copy.open(), { code: 'MISSING' });
    assert.ok(!existsSync(copy.folder));
    // A mount point without its drive.
    mkdirSync(copy.folder);
    utimesSync(copy.folder, 1, 1);
    await copy.begin();
    await assert.rejects(copy.put(), { code: 'MISSING', message: 'tree/a no longer exists; put it back' });
    assert.deepEqual([readdirSync(copy.folder), statSync(copy.folder).mtimeMs], [[], 1_000]);
    assert.equal((await copy.begin({ purpose: 'get' })).isShared, false);
    await copy.complete();
    assert.deepEqual(copy.files(), ['a', 'empty?']);
  });
});
