import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { linkSync, readdirSync, readFileSync, statSync, unlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { SourceFile } from '../../../bittorrent/metainfo-create.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { Bitfield } from '../../base/bitfield.ts';
import type { DiskFiles } from '../../disk/disk-files.ts';
import { FileError } from '../../disk/file-layer.ts';
import type { PeerDatabase } from '../database/database.ts';
import { KillableDownload, PIECE } from '../testing/test-download.ts';
import { writePiece } from '../testing/write-pieces.ts';
import { noteFormerFiles } from './migrations/former-files.ts';

const single = (length: number): SourceFile[] => [{ path: [], length }];
const inTheWay = (path: string) => (error: unknown) =>
  error instanceof FileError && error.code === 'FILE_EXISTS' && error.path === path;

describe("A user's file", () => {
  it('stays unchanged, whatever its length and contents', (t) => {
    const length = 3 * PIECE + 5;
    const cases: [what: string, bytes: Uint8Array][] = [
      ['empty', new Uint8Array(0)],
      ['short', Buffer.from('my own notes')],
      ['as long', new Uint8Array(length).fill(7)],
      ['longer', new Uint8Array(length + 1).fill(7)],
      ['only zeros', new Uint8Array(length)],
    ];
    for (const [what, bytes] of cases) {
      const download = new KillableDownload(t, single(length));
      const path = download.write('content', bytes);
      download.restart();
      const before = statSync(path, { bigint: true });
      assert.throws(() => download.store.claim(), inTheWay('content'), what);
      assert.throws(() => writePiece(download.store, 0, download.content.piece(0)), inTheWay('content'), what);
      download.store.close();
      const after = statSync(path, { bigint: true });
      assert.deepEqual([after.ino, after.size, after.mtimeNs], [before.ino, before.size, before.mtimeNs], what);
    }
  });

  it('is not mistaken for a partial download because some bytes match by chance', (t) => {
    // Two texts end alike, and the files after them are the same.
    const download = new KillableDownload(t, [
      { path: ['a'], length: 2 * PIECE + 3 },
      { path: ['b'], length: 100 },
    ]);
    const mine = Buffer.concat([Buffer.alloc(2 * PIECE, 'x'), download.content.file(0).subarray(-3)]);
    download.write('content/a', mine);
    download.write('content/b', download.content.file(1));
    download.restart();
    assert.ok(download.store.have.has(2), 'the last piece is right');
    assert.throws(() => download.store.claim(), inTheWay('content/a'));
    // The author of this torrent chose a piece length of one byte.
    const tiny = new KillableDownload(t, single(200), 1);
    tiny.write('content', Buffer.alloc(200, tiny.content.bytes[0]));
    tiny.restart();
    assert.ok(tiny.store.have.count > 0);
    assert.throws(() => tiny.store.claim(), inTheWay('content'));
  });

  it('is not mistaken for one because of a hole in the same place, as in disk images', (t) => {
    const download = new KillableDownload(t, single(4 * PIECE));
    const { content } = download;
    // The piece is correct, but consists of one repeated byte.
    content.piece(1).fill(0);
    content.info.pieceHashes.set(hash('sha1', content.piece(1), 'buffer'), 20);
    const mine = Buffer.alloc(4 * PIECE, 'x').fill(0, PIECE, 2 * PIECE);
    const path = download.write('content', mine);
    download.restart();
    assert.deepEqual([...download.store.have], [1]);
    assert.throws(() => download.store.claim(), inTheWay('content'));
    assert.ok(readFileSync(path).equals(mine));
  });

  it('is not mistaken for one if it is another version, which has other data and no gaps', (t) => {
    for (const length of [4 * PIECE, 3 * PIECE + 10]) {
      const download = new KillableDownload(t, [
        { path: ['before'], length: 10 },
        { path: ['data'], length: 4 * PIECE },
      ]);
      const mine = Buffer.from(download.content.file(1).subarray(0, length));
      mine.write('my own changes', PIECE);
      const path = download.write('content/data', mine);
      download.restart();
      assert.ok(download.store.have.count > 0);
      assert.throws(() => download.store.claim(), inTheWay('content/data'));
      assert.throws(() => writePiece(download.store, 1, download.content.piece(1)), inTheWay('content/data'));
      assert.ok(readFileSync(path).equals(mine));
    }
  });

  it('is not mistaken for one because it ends earlier, with lines that only the user has', (t) => {
    const download = new KillableDownload(t, single(4 * PIECE));
    const mine = Buffer.concat([download.content.bytes.subarray(0, 2 * PIECE + 50), Buffer.from('my own lines')]);
    const path = download.write('content', mine);
    download.restart();
    assert.deepEqual([...download.store.have], [0, 1]);
    assert.throws(() => download.store.claim(), inTheWay('content'));
    assert.ok(readFileSync(path).equals(mine));
    // If the user allows replacing it, the correct pieces need not be downloaded again.
    assert.deepEqual([download.store.claim(true), [...download.store.have]], [[], [0, 1]]);
    download.putAll();
    download.assertComplete();
  });

  it('is not changed where the user edited it, even if a missing file hides the edit until its piece arrives', (t) => {
    for (const isWanted of [true, false]) {
      const download = new KillableDownload(t, [
        { path: ['a'], length: PIECE + 10 },
        { path: ['b'], length: 2 * PIECE },
      ]);
      const mine = Buffer.from(download.content.file(1));
      mine.write('EDITED');
      const path = download.write('content/b', mine);
      download.restart();
      const unwanted = new Bitfield(2);
      if (!isWanted) unwanted.add(1);
      download.store.choose(unwanted);
      download.store.claim();
      assert.throws(() => writePiece(download.store, 1, download.content.piece(1)), {
        code: isWanted ? 'FILE_EXISTS' : 'FOLDER_EXISTS',
        path: 'content/b',
      });
      assert.ok(readFileSync(path).equals(mine));
      download.store.choose(new Bitfield(2));
      download.store.claim(true);
      download.putAll();
      download.assertComplete();
    }
  });

  it('is completed if it has gaps where another program has not downloaded blocks yet', (t) => {
    const download = new KillableDownload(t, [
      { path: ['a'], length: 2 * PIECE + 10 },
      { path: ['b'], length: PIECE },
    ]);
    // The other program has reserved the space, and has half of the second piece. Nobody has the next file.
    const partial = Buffer.from(download.content.file(0)).fill(0, PIECE + PIECE / 2, 2 * PIECE);
    download.write('content/a', partial);
    download.restart();
    assert.deepEqual([download.store.claim(), [...download.store.have]], [[], [0]]);
    download.putAll();
    download.assertComplete();
  });

  it('is completed if it is a partial download of another program', (t) => {
    const download = new KillableDownload(t, single(4 * PIECE));
    download.write('content', download.content.bytes.subarray(0, 2.5 * PIECE));
    download.restart();
    assert.deepEqual([download.store.claim(), [...download.store.have]], [[], [0, 1]]);
    download.putAll();
    download.assertComplete();
  });

  it('is not written to if it has a second hard link', (t) => {
    const download = new KillableDownload(t, single(4 * PIECE));
    const path = download.write('content', download.content.bytes.subarray(0, 2 * PIECE));
    const other = join(temporaryFolder(), 'backup');
    linkSync(path, other);
    download.restart();
    assert.throws(() => download.store.claim(), /hard link/);
    // Its correct pieces are copied to the file that will replace it.
    assert.deepEqual(download.store.claim(true), []);
    download.recheck();
    assert.deepEqual([download.store.claim(), [...download.store.have]], [[], [0, 1]]);
    download.putAll();
    download.assertComplete();
    assert.ok(readFileSync(other).equals(download.content.bytes.subarray(0, 2 * PIECE)));
  });

  it('is replaced if the user allows it, but only once its replacement is complete', (t) => {
    const download = new KillableDownload(t, single(2 * PIECE));
    const path = download.write('content', 'my own notes');
    download.restart();
    download.store.claim(true);
    download.store.claim(true);
    writePiece(download.store, 0, download.content.piece(0));
    download.store.flush();
    assert.equal(readFileSync(path, 'utf8'), 'my own notes');
    download.putAll();
    download.assertComplete();
  });

  it('is not replaced if the user did not choose it, although a chosen file shares a piece with it', (t) => {
    const download = new KillableDownload(t, [
      { path: ['chosen'], length: PIECE + 10 },
      { path: ['other'], length: PIECE },
    ]);
    const path = download.write('content/other', 'my own notes');
    download.restart();
    const unwanted = new Bitfield(2);
    unwanted.add(1);
    download.store.choose(unwanted);
    for (const overwrite of [false, true]) {
      assert.throws(
        () => download.store.claim(overwrite),
        (error) => error instanceof FileError && error.code === 'FOLDER_EXISTS' && error.path === 'content/other',
      );
      assert.throws(() => writePiece(download.store, 1, download.content.piece(1)), inTheWay('content/other'));
    }
    // The user first allows replacing it, and then changes the choice.
    download.store.choose(new Bitfield(2));
    download.store.claim(true);
    download.store.choose(unwanted);
    download.putAll();
    assert.equal(readFileSync(path, 'utf8'), 'my own notes');
  });

  it('is named in the error if it is in a folder of the same name, and nothing is written', (t) => {
    const download = new KillableDownload(t, [
      { path: ['a'], length: PIECE },
      { path: ['b'], length: 10 },
      { path: ['empty'], length: 0 },
    ]);
    download.write('content/empty', 'not any more');
    download.restart();
    assert.throws(() => download.store.claim(), inTheWay('content/empty'));
    assert.deepEqual(readdirSync(join(download.folder, 'content')), ['empty']);
    download.store.claim(true);
    download.putAll();
    download.assertComplete();
  });

  it('is never written to if the user shares it, even if nearly all of it is correct', (t) => {
    const download = new KillableDownload(t, single(4 * PIECE), PIECE, true);
    const path = download.write('content', download.content.bytes);
    download.restart();
    assert.ok(download.store.have.isFull);
    const edited = Buffer.from(download.content.bytes);
    edited.write('EDITED', PIECE);
    writeFileSync(path, edited);
    download.store.markAllUnverified();
    for (const piece of [0, 2, 3]) download.store.checked(piece, true);
    download.store.checked(1, false);
    download.store.claim();
    assert.throws(() => writePiece(download.store, 1, download.content.piece(1)), /was changed since/);
    assert.ok(readFileSync(path).equals(edited));
  });
});

describe('A file that this peer created', () => {
  it('is completed after the process was killed, even if no piece of it is correct yet', (t) => {
    const download = new KillableDownload(t, [
      { path: ['a'], length: 100 },
      { path: ['b'], length: 2 * PIECE },
    ]);
    writePiece(download.store, 1, download.content.piece(1));
    download.restart();
    download.store.claim();
    download.putAll();
    download.assertComplete();
  });

  it('belongs to the user once the user has edited it, if edits are kept, also after more restarts', (t) => {
    for (const whileStopped of [true, false]) {
      const download = new KillableDownload(t, [
        { path: ['a'], length: 100 },
        { path: ['b'], length: 2 * PIECE },
      ]);
      download.putAll();
      if (whileStopped) download.store.close();
      const mine = Buffer.from(download.content.file(1));
      mine.write('EDITED', PIECE);
      writeFileSync(join(download.folder, 'content/b'), mine);
      if (whileStopped) download.restart();
      else download.recheck();
      for (let run = 0; run < 3; run++) {
        assert.throws(() => download.store.claim(), inTheWay('content/b'));
        assert.deepEqual(download.store.deletable(), [0]);
        download.store.close();
        download.restart();
      }
      assert.ok(readFileSync(join(download.folder, 'content/b')).equals(mine));
      download.store.claim(true);
      // The user need not allow it again after a pause.
      download.store.claim();
      download.putAll();
      download.assertComplete();
      assert.deepEqual(download.store.deletable(), [0, 1]);
    }
  });

  it('is left to the user if it is changed while its pieces wait to be hashed', (t) => {
    const changes = {
      edited: (download, bytes) => download.write('content/b', bytes),
      replaced: (download, bytes) => download.replace('content/b', bytes),
      shortened: (download, bytes) => download.write('content/b', bytes.subarray(0, PIECE)),
      deleted: (download) => unlinkSync(download.pathOf('content/b')),
    };
    for (const [what, change] of Object.entries(changes)) {
      const download = new KillableDownload(t, [
        { path: ['a'], length: PIECE },
        { path: ['b'], length: 2 * PIECE },
      ]);
      download.putAll();
      const mine = Buffer.from(download.content.file(1));
      mine.write('EDITED', PIECE);
      const expected = { files: [{ index: 1, isMissing: what === 'deleted' }] };
      download.recheck(() => {
        change(download, mine);
        // The clock of the file system may not have ticked since the download.
        if (what === 'edited') utimesSync(download.pathOf('content/b'), 1, 1);
      });
      assert.partialDeepStrictEqual(download.store.userModified(), expected, what);
      download.restart();
      assert.partialDeepStrictEqual(download.store.userModified(), expected, `${what}, after a kill`);
    }
  });

  it('keeps an edit, if edits are kept, although the user has deleted the file before it', (t) => {
    const download = new KillableDownload(t, [
      { path: ['a'], length: PIECE + 10 },
      { path: ['b'], length: 2 * PIECE },
    ]);
    download.putAll();
    download.store.close();
    const mine = Buffer.from(download.content.file(1));
    mine.write('EDITED');
    const path = download.write('content/b', mine);
    unlinkSync(join(download.folder, 'content/a'));
    download.restart();
    for (let run = 0; run < 3; run++) {
      download.store.claim();
      assert.throws(() => writePiece(download.store, 1, download.content.piece(1)), inTheWay('content/b'));
      download.store.close();
      download.restart();
    }
    assert.ok(readFileSync(path).equals(mine));
  });

  it('is completed after its times have changed, even if edits are kept', (t) => {
    const download = new KillableDownload(t, single(4 * PIECE));
    writePiece(download.store, 0, download.content.piece(0));
    download.store.close();
    utimesSync(download.pathOf('content'), new Date(), new Date());
    download.restart();
    download.store.claim();
    download.putAll();
    download.assertComplete();
    assert.deepEqual(download.store.deletable(), [0]);
  });

  it("is not confused with a user's later file at the same path", (t) => {
    const download = new KillableDownload(t, [
      { path: ['a'], length: 100 },
      { path: ['b'], length: 2 * PIECE },
    ]);
    download.putAll();
    const mine = Buffer.alloc(100, 'x');
    download.replace('content/a', mine);
    download.store.markAllUnverified();
    download.restart();
    assert.throws(() => download.store.claim(), inTheWay('content/a'));
    assert.ok(readFileSync(join(download.folder, 'content/a')).equals(mine));
  });

  it('belongs to the user once the user replaces it, even during the download', (t) => {
    const download = new KillableDownload(t, single(2 * PIECE));
    writePiece(download.store, 0, download.content.piece(0));
    const mine = Buffer.alloc(2 * PIECE, 'x');
    download.replace('content', mine);
    // The store no longer has the file open.
    download.closeFiles();
    assert.throws(() => writePiece(download.store, 1, download.content.piece(1)), FileError);
    assert.ok(readFileSync(download.pathOf('content')).equals(mine));
  });

  it("is recognized in an unfinished download of release 0.1.0, while a complete one counts as the user's", (t) => {
    const former = (download: KillableDownload) => (database: PeerDatabase, files: DiskFiles) => {
      const { info, sha1, metainfo } = download.content;
      const saved = noteFormerFiles({ database, files, info });
      database.saveContent({ sha1, folder: download.folder, metainfo }, saved);
    };
    const files = [
      { path: ['.hidden', 'a'], length: 100 },
      { path: ['b'], length: 2 * PIECE },
    ];
    const unfinished = new KillableDownload(t, files);
    // That release had no temporary names.
    unfinished.options = { isSequential: true };
    unfinished.restart();
    unfinished.options = {};
    writePiece(unfinished.store, 1, unfinished.content.piece(1));
    unfinished.forgetOwners();
    unfinished.restart(former(unfinished));
    unfinished.store.claim();
    unfinished.putAll();
    unfinished.assertComplete();

    const complete = new KillableDownload(t, files);
    complete.putAll();
    complete.forgetOwners();
    complete.write('content/b', 'my own notes');
    complete.restart(former(complete));
    assert.throws(() => writePiece(complete.store, 1, complete.content.piece(1)), inTheWay('content/b'));
  });
});

describe('An empty file that this peer created', () => {
  it('keeps what the user has written to it when the download resumes', (t) => {
    const download = new KillableDownload(t, [
      { path: ['a'], length: PIECE },
      { path: ['empty'], length: 0 },
    ]);
    download.putAll();
    const path = download.write('content/empty', 'my own notes');
    unlinkSync(join(download.folder, 'content/a'));
    download.restart();
    download.store.claim();
    assert.equal(readFileSync(path, 'utf8'), 'my own notes');
  });
});

describe('Deleting a content with its files', () => {
  it('keeps files that existed before, even if this peer has completed them', (t) => {
    const download = new KillableDownload(t, [
      { path: ['partial'], length: 2 * PIECE },
      { path: ['empty'], length: 0 },
      { path: ['new'], length: PIECE },
    ]);
    download.write('content/partial', download.content.bytes.subarray(0, PIECE));
    download.write('content/empty', '');
    download.restart();
    download.store.claim();
    assert.deepEqual(download.store.deletable(), []);
    download.putAll();
    download.assertComplete();
    download.restart();
    assert.deepEqual(download.store.deletable(), [2]);
    download.store.deleteFiles();
    assert.deepEqual(readdirSync(join(download.folder, 'content')).sort(), ['empty', 'partial']);
  });

  it('keeps a file that the user edited without changing its length, also while the peer was stopped', (t) => {
    for (const isStopped of [false, true]) {
      const download = new KillableDownload(t, single(2 * PIECE));
      download.putAll();
      const edit = () => download.write('content', Buffer.alloc(2 * PIECE, 'x'));
      if (isStopped) {
        download.store.close();
        edit();
        download.restart();
      } else {
        edit();
        assert.deepEqual(download.store.deletable(), []);
        for (const piece of download.store.markChanged()) download.store.checked(piece, false);
      }
      assert.deepEqual(download.store.deletable(), []);
    }
  });

  it('deletes a file of which only the times have changed', (t) => {
    const download = new KillableDownload(t, single(2 * PIECE));
    download.putAll();
    download.store.close();
    download.write('content', download.content.bytes);
    download.restart();
    assert.deepEqual(download.store.deletable(), [0]);
  });
});

describe('Hidden files of a content', () => {
  const files = [
    { path: ['.git', 'hooks', 'post-checkout'], length: 100 },
    { path: ['b'], length: PIECE },
  ];
  it('are written to a folder that this download created', (t) => {
    const download = new KillableDownload(t, files);
    download.store.claim();
    writePiece(download.store, 1, download.content.piece(1));
    download.restart();
    download.store.claim();
    download.putAll();
    download.assertComplete();
  });

  it("are not written to a user's folder, even if files may be replaced", (t) => {
    const download = new KillableDownload(t, files);
    download.write('content/mine', 'x');
    download.restart();
    for (const overwrite of [false, true]) {
      assert.throws(
        () => download.store.claim(overwrite),
        (error) => error instanceof FileError && error.code === 'FOLDER_EXISTS' && /post-checkout/.test(error.message),
      );
    }
    assert.deepEqual(readdirSync(join(download.folder, 'content')), ['mine']);
  });
});
