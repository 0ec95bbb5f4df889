import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, statSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { SourceFile } from '../../../bittorrent/metainfo-create.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { identityOf, isNumber } from '../../disk/file-identity.ts';
import {
  FileError,
  type FileIdentity,
  type FilePath,
  type FileState,
  type NewFile,
  type WrittenFile,
} from '../../disk/file-layer.ts';
import { KillableDownload, PIECE } from '../testing/test-download.ts';
import { writePiece } from '../testing/write-pieces.ts';

/** A disk without times of birth, at its worst: a new file gets the number of the former one at its path. */
class NumberedFiles extends DiskFiles {
  /** Change this to give all files new numbers. */
  mount = 0;

  override identify(path: FilePath, kind?: 'file' | 'folder'): FileIdentity | undefined {
    const there = super.identify(path, kind);
    return there && { ...there, identity: `inode ${this.mount}` };
  }

  override stat(path: FilePath): FileState | undefined {
    const state = super.stat(path);
    return state && { ...state, inode: BigInt(this.mount) };
  }

  override createWith(path: FilePath, bytes: Uint8Array, how: NewFile): WrittenFile | undefined {
    const made = super.createWith(path, bytes, how);
    return made && { ...made, state: this.stat(path)!, identity: this.identify(path)!.identity };
  }

  override write(path: FilePath, offset: number, parts: readonly Uint8Array[], identity?: string): void {
    if (identity !== this.identify(path)?.identity) throw new FileError('FILE_EXISTS', path.join('/'), 'was replaced');
    super.write(path, offset, parts);
  }
}

/** Piece 0 has the hidden file and a part of `a`, piece 5 the end of `a`, all of `small` and a part of `b`. */
const FILES: SourceFile[] = [
  { path: ['.hidden'], length: 100 },
  { path: ['a'], length: 5 * PIECE },
  { path: ['a-small'], length: 100 },
  { path: ['b'], length: 2 * PIECE },
  { path: ['empty'], length: 0 },
];

function begin(t: TestContext, pieces: readonly number[]): { download: KillableDownload; disk: NumberedFiles } {
  const disk = new NumberedFiles({ folder: temporaryFolder() });
  const download = new KillableDownload(t, FILES, PIECE, false, disk);
  download.store.claim();
  for (const piece of pieces) writePiece(download.store, piece, download.content.piece(piece));
  return { download, disk };
}

/** Changes only the times of a file. The clock of the file system may not have ticked since its last write. */
function touch(download: KillableDownload, name: string): void {
  const path = download.pathOf(name);
  const time = new Date(statSync(path).mtimeMs - 60_000);
  utimesSync(path, time, time);
}

type Stop = 'closed' | 'killed after a group' | 'killed';
const STOPS: readonly Stop[] = ['closed', 'killed after a group', 'killed'];

function stop({ store }: KillableDownload, how: Stop): void {
  if (how === 'closed') store.close();
  if (how === 'killed after a group') store.flush();
}

describe('The identity of a file', () => {
  const stats = { ino: 7n, birthtimeNs: 1_234_567_891n, ctimeNs: 2_000_000_001n, size: 0n, nlink: 1n };

  it('is its time of birth only if that is exact and really its own', () => {
    const hasNumber = (other: object, hasStatx: boolean) =>
      isNumber(identityOf({ ...stats, ...other }, () => hasStatx).identity);
    assert.equal(hasNumber({}, true), false);
    assert.equal(hasNumber({ ctimeNs: stats.birthtimeNs }, true), false, 'a new file');
    assert.equal(hasNumber({ ctimeNs: stats.birthtimeNs }, false), true, 'no statx');
    assert.equal(hasNumber({ birthtimeNs: 0n }, true), true, 'FUSE');
    assert.equal(hasNumber({ birthtimeNs: 1_230_000_000n }, true), true, 'the exFAT of the kernel');
  });

  it('is its number on Windows', (t) => {
    t.mock.property(process, 'platform', 'win32');
    assert.equal(identityOf(stats).identity, 'inode 7');
  });
});

describe('On a disk that numbers its files anew', () => {
  for (const how of STOPS) {
    it(`a download that was ${how} resumes, even if the times have moved, and its files can be deleted`, (t) => {
      for (const isTouched of [false, true]) {
        const { download, disk } = begin(t, [2, 5]);
        stop(download, how);
        for (let run = 0; run < 2; run++) {
          disk.mount++;
          if (isTouched) for (const name of ['a', 'a-small', 'b']) touch(download, `content/${name}`);
          download.restart();
          download.store.claim();
          assert.deepEqual([...download.store.have], [2, 5]);
          stop(download, how);
        }
        download.restart();
        download.store.claim();
        download.putAll();
        download.assertComplete();
        download.store.close();
        disk.mount++;
        download.restart();
        download.store.deleteFiles();
        assert.ok(!existsSync(join(download.folder, 'content')));
      }
    });

    it(`a user's file in the place of one of a download that was ${how} is neither changed nor deleted`, (t) => {
      const sparse = Buffer.alloc(5 * PIECE)
        .fill('x', PIECE, PIECE + 9)
        .fill('x', 3 * PIECE, 3 * PIECE + 9);
      const cases: [name: string, bytes: Buffer][] = [
        ['a', Buffer.alloc(5 * PIECE, 'x')],
        ['a', sparse],
        ['a', Buffer.from('my own notes')],
        ['a-small', Buffer.alloc(100, 'x')],
      ];
      if (how === 'closed') cases.push(['a', Buffer.alloc(5 * PIECE)], ['a', Buffer.alloc(0)]);
      for (const [name, mine] of cases) {
        const { download } = begin(t, [2, 5]);
        stop(download, how);
        download.replace(`content/${name}`, mine);
        touch(download, `content/${name}`);
        const path = download.pathOf(`content/${name}`);
        // The second run finds the times that the first one has recorded.
        for (let run = 0; run < 2; run++) {
          download.restart();
          assert.throws(
            () => {
              download.store.claim();
              download.putAll();
            },
            { code: 'FILE_EXISTS', path: relative(download.folder, path) },
          );
          download.store.close();
        }
        download.restart();
        download.store.deleteFiles();
        assert.ok(readFileSync(path).equals(mine));
      }
    });
  }

  it('a download resumes that was killed in the middle of its first write', (t) => {
    const { download, disk } = begin(t, [2]);
    const path = download.pathOf('content/a');
    writeFileSync(path, readFileSync(path).fill(0, 2 * PIECE + 4_000));
    disk.mount++;
    download.restart();
    writePiece(download.store, 1, download.content.piece(1));
    download.putAll();
    download.assertComplete();
  });

  it('a download resumes after a power cut has left half of a small file', (t) => {
    const { download, disk } = begin(t, [0]);
    truncateSync(download.pathOf('content/.hidden'), 50);
    disk.mount++;
    download.restart();
    download.store.claim();
    download.putAll();
    download.assertComplete();
  });

  it('a running download continues if the numbers or the times of its files change', (t) => {
    for (const isRenumbered of [true, false]) {
      const { download, disk } = begin(t, [0, 2, 5]);
      if (isRenumbered) disk.mount++;
      else touch(download, 'content/a');
      writePiece(download.store, 1, download.content.piece(1));
      download.store.claim();
      download.putAll();
      download.checkChanged();
      download.assertComplete();
      assert.deepEqual(download.store.deletable(), [0, 1, 2, 3, 4]);
    }
  });

  it("a user's file that replaces one of a running download stays, until the user allows replacing it", (t) => {
    for (const next of ['put', 'claim']) {
      const { download } = begin(t, [0, 2]);
      const mine = Buffer.alloc(5 * PIECE, 'x');
      download.replace('content/a', mine);
      touch(download, 'content/a');
      if (next === 'put') assert.throws(() => writePiece(download.store, 1, download.content.piece(1)), FileError);
      assert.throws(() => download.store.claim(), { code: 'FILE_EXISTS' });
      assert.ok(!download.store.deletable().includes(1));
      assert.ok(readFileSync(download.pathOf('content/a')).equals(mine));
      download.store.claim(true);
      download.putAll();
      download.checkChanged();
      download.store.claim(true);
      download.putAll();
      download.assertComplete();
    }
  });

  it("hidden files are not written to a user's folder that has taken the place of the download's", (t) => {
    const { download } = begin(t, [2]);
    download.store.close();
    rmSync(join(download.folder, 'content'), { recursive: true });
    download.write('content/mine', 'x');
    download.restart();
    assert.throws(() => download.store.claim(), { code: 'FOLDER_EXISTS' });
    writePiece(download.store, 2, download.content.piece(2));
    assert.throws(() => download.store.claim(), { code: 'FOLDER_EXISTS' });
  });

  it("the user's file is not taken for the empty one that was about to replace it", (t) => {
    const { download } = begin(t, [2]);
    download.write('content/empty', 'notes');
    download.store.claim(true);
    download.store.makeEmptyFiles();
    download.restart();
    assert.throws(() => download.store.claim(), { code: 'FILE_EXISTS' });
    download.store.claim(true);
    download.putAll();
    download.assertComplete();
  });

  it('a download of an earlier release resumes, whose identities were times of change', (t) => {
    const { download } = begin(t, [2, 5]);
    download.store.close();
    download.restart((database) => {
      const indexes = new Map(database.madeFiles(download.content.sha1)).keys();
      database.change(download.content.sha1, { made: indexes.map((index) => [index, 'born 1234567891']) });
    });
    download.store.claim();
    download.putAll();
    download.assertComplete();
  });
});
