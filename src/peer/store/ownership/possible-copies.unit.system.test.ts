import assert from 'node:assert/strict';
import { chmodSync, linkSync, readdirSync, readFileSync, statSync, unlinkSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Bitfield } from '../../base/bitfield.ts';
import { KillableDownload, PIECE } from '../testing/test-download.ts';
import { writePiece } from '../testing/write-pieces.ts';

/** The user's file lies within one piece, in two, or also has one for itself. */
const LENGTHS = [50, 200, 2 * PIECE];
const IN_THE_WAY = { code: 'FILE_EXISTS', path: 'content/mine' };

/** Returns a download of three files, of which the user has the second. */
function withUsersFile(t: TestContext, length: number, edit = (_bytes: Buffer): unknown => undefined, first = 'a') {
  const download = new KillableDownload(t, [
    { path: [first], length: PIECE - 100 },
    { path: ['mine'], length },
    { path: ['z'], length: PIECE },
  ]);
  const bytes = Buffer.from(download.content.file(1));
  edit(bytes);
  const path = download.write('content/mine', bytes);
  utimesSync(path, 1, 1);
  download.restart();
  return { download, path };
}

function stateOf(path: string): unknown[] {
  const { ino, mode, mtimeNs, ctimeNs } = statSync(path, { bigint: true });
  return [ino, mode, mtimeNs, ctimeNs, readFileSync(path)];
}

describe("A user's file with the right bytes", () => {
  const interruptions: Record<string, (download: KillableDownload) => void> = {
    'a pause': () => {},
    'a kill': (download) => download.restart(),
    'a restart': (download) => {
      download.store.close();
      download.restart();
    },
  };
  for (const [what, interrupt] of Object.entries(interruptions)) {
    it(`blocks nothing, and is neither changed nor deleted, also after ${what}`, (t) => {
      for (const length of LENGTHS) {
        for (const isLinked of [false, true]) {
          const { download, path } = withUsersFile(t, length);
          if (isLinked) linkSync(path, join(download.folder, 'backup'));
          chmodSync(path, 0o400);
          download.restart();
          const before = stateOf(path);
          download.store.claim();
          writePiece(download.store, 0, download.content.piece(0));
          interrupt(download);
          download.store.claim();
          download.putAll();
          download.assertComplete();
          interrupt(download);
          assert.ok(download.store.have.isFull);
          download.store.deleteFiles();
          assert.deepEqual(readdirSync(join(download.folder, 'content')), ['mine']);
          assert.deepEqual(stateOf(path), before);
        }
      }
    });
  }

  it('is not written to after the user has changed its time', (t) => {
    for (const length of LENGTHS) {
      const { download, path } = withUsersFile(t, length);
      download.store.claim();
      utimesSync(path, 2, 2);
      const before = stateOf(path);
      download.putAll();
      download.checkChanged();
      assert.ok(download.store.have.isFull);
      assert.deepEqual(stateOf(path), before);
    }
  });

  it('does not block its neighbours if it is not chosen', (t) => {
    const { download } = withUsersFile(t, 200);
    const unwanted = new Bitfield(3);
    unwanted.add(1);
    download.store.choose(unwanted);
    download.store.claim();
    download.putAll();
    download.assertComplete();
  });

  it('no longer counts if the user edits the part that was compared', (t) => {
    const { download } = withUsersFile(t, 200);
    download.store.claim();
    writePiece(download.store, 0, download.content.piece(0));
    download.write('content/mine', Buffer.from(download.content.file(1)).fill('x', 0, 10));
    writePiece(download.store, 1, download.content.piece(1));
    download.store.flush();
    download.checkChanged();
    assert.ok(!download.store.have.has(0));
    assert.throws(() => download.store.claim(), IN_THE_WAY);
  });
});

describe("A user's file of the right length with other bytes", () => {
  const editEnd = (bytes: Buffer) => bytes.fill('x', bytes.length - 10);
  const zeroSome = (bytes: Buffer) => bytes.fill(0, bytes.length - 20, bytes.length - 10);
  const complete = (download: KillableDownload, overwrite = false) => {
    download.store.claim(overwrite);
    download.putAll();
  };

  it('blocks in each run, and stays as it is', (t) => {
    for (const length of LENGTHS) {
      for (const edit of [editEnd, zeroSome, (bytes: Buffer) => bytes.fill(0)]) {
        const { download, path } = withUsersFile(t, length, edit);
        const before = stateOf(path);
        for (const _ of [1, 2]) {
          assert.throws(() => complete(download), IN_THE_WAY);
          download.store.close();
          download.restart();
        }
        download.store.deleteFiles();
        assert.deepEqual(stateOf(path), before);
      }
    }
  });

  it('blocks until it is overwritten, moved away or corrected', (t) => {
    for (const remedy of ['overwrite', 'move', 'correct']) {
      const { download, path } = withUsersFile(t, 200, editEnd);
      assert.throws(() => complete(download), IN_THE_WAY);
      assert.throws(() => download.store.claim(), IN_THE_WAY);
      download.store.close();
      if (remedy === 'move') unlinkSync(path);
      if (remedy === 'correct') download.write('content/mine', download.content.file(1));
      download.restart();
      complete(download, remedy === 'overwrite');
      download.assertComplete();
    }
  });

  it("does not open the user's folder to hidden files", (t) => {
    const { download } = withUsersFile(t, 200, editEnd, '.envrc');
    assert.throws(() => download.store.claim(), { ...IN_THE_WAY, message: /\.envrc/ });
    assert.equal(download.store.folderOwner, 'user');
  });
});
