import assert from 'node:assert/strict';
import { readFileSync, unlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { DiskFiles } from '../../disk/disk-files.ts';
import { PeerDatabase } from '../database/database.ts';
import { KillableDownload, PIECE } from '../testing/test-download.ts';
import { writePiece } from '../testing/write-pieces.ts';

/** Piece 1 lies in both files. */
const FILES = [
  { path: ['a'], length: PIECE + 100 },
  { path: ['b'], length: 2 * PIECE },
];

/** Claims the files as a background peer does. */
const claim = ({ store }) => store.claim();

/** The clock of the file system may not have ticked since the last write. */
const touch = (path) => utimesSync(path, 1, 1);

/** Writes to the start of `b`. @returns a function that checks that the edit is still there */
function edit(download) {
  const path = download.pathOf('content/b');
  writeFileSync(path, 'EDITED', { flag: 'r+' });
  touch(path);
  return () => assert.equal(readFileSync(path).toString('latin1', 0, 6), 'EDITED');
}

function assertRefused(download) {
  const complete = () => {
    claim(download);
    download.putAll();
  };
  assert.throws(complete, { code: /FILE_EXISTS|CHANGED/ });
}

describe('An edit of a file whose deleted neighbour is being downloaded again', () => {
  function repairing(t) {
    const download = new KillableDownload(t, FILES);
    download.putAll();
    unlinkSync(download.pathOf('content/a'));
    download.recheck();
    claim(download);
    return download;
  }

  const MEANWHILE = {
    'nothing happens': () => {},
    'the peer is killed': (download) => {
      download.restart();
      claim(download);
    },
    'an upload hashes the other pieces': ({ store, folder }) => {
      store.verified(new Map([[1, new DiskFiles({ folder }).stat(['content', 'b'])]]));
    },
  };
  for (const [what, happen] of Object.entries(MEANWHILE)) {
    it(`stays until the user gives it up, if ${what} before their common piece arrives`, (t) => {
      const download = repairing(t);
      const assertKept = edit(download);
      happen(download);
      for (const attempt of ['first', 'second']) {
        assert.throws(() => download.putAll(), { code: 'FILE_EXISTS', path: 'content/b' }, attempt);
      }
      download.restart();
      assertRefused(download);
      assertKept();

      download.store.claim(true);
      download.putAll();
      download.assertComplete();
    });
  }

  for (const isClaimed of [false, true]) {
    for (const isClean of [false, true]) {
      it(`stays after a kill and a ${isClaimed ? 'running' : 'paused'} run that ${isClean ? 'stops' : 'is killed'}`, (t) => {
        const download = repairing(t);
        const assertKept = edit(download);
        download.restart();
        if (isClaimed) claim(download);
        if (isClean) download.store.close();
        download.restart();
        assertRefused(download);
        assertKept();
      });
    }
  }
});

describe('An edit that a check finds while the database fails', () => {
  const NEXT = {
    'a kill': () => {},
    'a clean stop': ({ store }) => store.close(),
    'another check and a kill': (download) => download.recheck(),
  };
  for (const [what, next] of Object.entries(NEXT)) {
    for (const check of ['recheck', 'checkChanged']) {
      it(`is known after ${what}, whichever transaction of ${check} fails`, (t) => {
        const { mock: changes } = t.mock.method(PeerDatabase.prototype, 'change');
        const fail = () => assert.fail('disk full');
        for (const failing of [0, 1]) {
          const download = new KillableDownload(t, FILES);
          download.putAll();
          edit(download);
          changes.mockImplementationOnce(fail, changes.callCount() + failing);
          assert.throws(() => download[check](), /disk full/);
          next(download);
          download.restart();
          assert.partialDeepStrictEqual(download.store.userModified(), { files: [{ index: 1 }], pieces: [1] });
        }
      });
    }
  }
});

describe('A part with bytes of a piece that has no row', () => {
  function begun(t) {
    const download = new KillableDownload(t, FILES);
    writePiece(download.store, 3, download.content.piece(3));
    download.store.close();
    writeFileSync(download.pathOf('content/b'), download.content.piece(1).subarray(100), { flag: 'r+' });
    return download;
  }

  it('is completed if another program has only touched it', (t) => {
    const download = begun(t);
    touch(download.pathOf('content/b'));
    download.restart();
    claim(download);
    download.putAll();
    download.assertComplete();
  });

  it('keeps an edit, however often the peer restarts before the piece arrives', (t) => {
    const download = begun(t);
    const assertKept = edit(download);
    download.restart();
    claim(download);
    download.store.close();
    download.restart();
    assertRefused(download);
    assertKept();
  });
});
