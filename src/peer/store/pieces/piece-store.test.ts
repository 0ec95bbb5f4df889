import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import * as fc from 'fast-check';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { PEER_FILE } from '../../base/peer-file.ts';
import { FileError } from '../../disk/file-layer.ts';
import { stateTable } from '../../disk/state-table.ts';
import { hashOfPiece } from '../base/piece-hash.ts';
import { PeerDatabase } from '../database/database.ts';
import { LostPiecesError } from '../database/piece-rows.ts';
import { PowerCutError, PowerCutFiles } from '../testing/storage-faults.ts';
import { type TestContent, testContent } from '../testing/test-content.ts';
import { writePiece, writePieces } from '../testing/write-pieces.ts';
import { PieceStore } from './piece-store.ts';

const PIECE = 1024;
const single = (size = 5 * PIECE + 7) => testContent([{ path: [], length: size }], { pieceLength: PIECE });

interface Setting {
  readonly content: TestContent;
  readonly files: PowerCutFiles;
  readonly database: PeerDatabase;
  open(groupBytes?: number): PieceStore;
}

function setting(t: TestContext, content: TestContent = single()): Setting {
  const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
  t.after(() => database.close());
  database.saveContent({ sha1: content.sha1, folder: '/x', metainfo: content.metainfo });
  const files = new PowerCutFiles();
  const open = (groupBytes = 2 * PIECE) => PieceStore.open({ database, files, info: content.info, groupBytes });
  return { content, files, database, open };
}

const isInTheWay = (error: unknown) => error instanceof FileError && error.code === 'FILE_EXISTS';
/** @returns the pieces that count */
const checkAll = (store: PieceStore, { content }: Pick<Setting, 'content'>) =>
  [...store.unverified].filter((piece) => {
    const bytes = new Uint8Array(content.piece(piece).length);
    let isRight = false;
    try {
      store.read(piece * PIECE, bytes);
      isRight = Buffer.compare(hash('sha1', bytes, 'buffer'), hashOfPiece(content.info, piece)) === 0;
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
    }
    return store.checked(piece, isRight);
  });
const putAll = (store: PieceStore, { content }: Setting) => {
  for (let piece = 0; piece < content.info.pieceCount; piece++) writePiece(store, piece, content.piece(piece));
};
const bytesByPiece = (content: TestContent, pieces: number[]) => new Map(pieces.map((at) => [at, content.piece(at)]));
const rows = ({ database, content }: Setting) => database.chunks(content.sha1).map((offset) => offset / PIECE);

describe('The piece store', () => {
  it('writes pieces to their files, and reads them back', (t) => {
    const content = testContent(
      [
        { path: ['a'], length: 1500 },
        { path: ['sub', 'empty'], length: 0 },
        { path: ['sub', 'b'], length: 3000 },
      ],
      { pieceLength: PIECE, padFiles: true },
    );
    const place = setting(t, content);
    const store = place.open();
    putAll(store, place);
    store.flush();
    store.makeEmptyFiles();
    assert.ok(store.have.isFull);
    for (const [at, { path, kind }] of [...content.info.files].entries()) {
      assert.deepEqual(place.files.content(path), kind === 'file' ? content.file(at) : undefined, path.join('/'));
    }
    const all = new Uint8Array(content.info.size).fill(0xee);
    store.read(0, all);
    assert.deepEqual(all, content.bytes);
    store.close();
    assert.deepEqual(rows(place), [0, 1, 2, 3, 4]);
  });

  it('writes consecutive pieces of a file with one call', (t) => {
    const lengths = ['a', 'b'].map((name) => ({ path: [name], length: 4.5 * PIECE }));
    const { content, files, open } = setting(t, testContent(lengths, { pieceLength: PIECE }));
    const { mock } = t.mock.method(files, 'write');
    const store = open();
    writePieces(store, bytesByPiece(content, [8, 7, 6, 5, 4, 3, 1, 0]));
    const writes = mock.calls.map(({ arguments: [, offset, parts] }) => `${parts.length} at ${offset / PIECE}`);
    assert.deepEqual(writes, ['2 at 0', '1 at 3', '1 at 4', '1 at 0', '4 at 0.5']);
    assert.deepEqual([...store.have], [0, 1, 3, 4, 5, 6, 7, 8]);
    assert.deepEqual(files.content(['content', 'b']), content.file(1));
  });

  it("lets no piece of a run replace the user's bytes", (t) => {
    const { content, files, open } = setting(t);
    const store = open();
    writePiece(store, 0, content.piece(0));
    const path = store.names.path(0);
    const edited = files
      .content(path)
      .slice()
      .fill(1, 3 * PIECE, 3 * PIECE + 10);
    files.place(path, edited);
    assert.throws(() => writePieces(store, bytesByPiece(content, [1, 2, 3])), isInTheWay);
    assert.deepEqual(files.content(path), edited);
  });

  it('may still replace a file after a re-check that came before the first piece', (t) => {
    const place = setting(t);
    place.files.place(['content'], Uint8Array.of(1, 2, 3));
    const store = place.open();
    checkAll(store, place);
    store.claim(true);
    store.markAllUnverified();
    checkAll(store, place);
    store.claim();
    putAll(store, place);
    store.flush();
    assert.deepEqual(place.files.content(['content']), place.content.bytes);
  });

  it('writes rows at the end of a group, after syncing its files', (t) => {
    const place = setting(t);
    const store = place.open();
    writePiece(store, 0, place.content.piece(0));
    assert.deepEqual([rows(place), place.files.syncs, store.groupBytes], [[], 0, PIECE]);
    writePiece(store, 3, place.content.piece(3));
    assert.deepEqual([rows(place), place.files.syncs, store.groupBytes], [[0, 3], 1, 0]);
    writePiece(store, 1, place.content.piece(1));
    store.flush();
    assert.deepEqual(rows(place), [0, 1, 3]);
    writePiece(store, 1, place.content.piece(1));
    assert.equal(store.groupBytes, 0, 'a second check changes nothing');
  });

  it('trusts its rows after a clean stop, and hashes the last group after an unclean one', (t) => {
    const place = setting(t);
    const store = place.open();
    putAll(store, place);
    store.close();
    store.close();
    const clean = place.open();
    assert.deepEqual([clean.have.count, clean.unverified.count], [6, 0]);
    clean.markAllUnverified();
    assert.deepEqual([clean.have.count, clean.unverified.count], [0, 6]);
    assert.equal(checkAll(clean, place).length, 6);
    clean.flush();
    // The process is killed here, without a clean stop.
    const killed = place.open();
    assert.deepEqual([...killed.unverified], [4, 5]);
    assert.deepEqual([...killed.have], [0, 1, 2, 3]);
    assert.deepEqual(checkAll(killed, place), [4, 5]);
    killed.close();
    assert.equal(place.open().have.count, 6);
  });

  it('deletes the row of an unverified piece that is wrong, and no others', (t) => {
    const place = setting(t);
    const first = place.open();
    putAll(first, place);
    first.flush();
    const bytes = place.files.content(['content']) as Uint8Array;
    bytes[4 * PIECE + 3] ^= 0xff;
    const store = place.open();
    assert.deepEqual(checkAll(store, place), [5]);
    assert.deepEqual(rows(place), [0, 1, 2, 3, 5]);
    writePiece(store, 4, place.content.piece(4));
    assert.ok(store.have.isFull);
  });

  it('hashes only the files that changed after a clean stop', (t) => {
    const content = testContent(
      [
        { path: ['a'], length: 2 * PIECE },
        { path: ['b'], length: 2 * PIECE },
      ],
      { pieceLength: PIECE },
    );
    const place = setting(t, content);
    const store = place.open();
    putAll(store, place);
    store.close();
    const changed = content.file(1).slice();
    changed[0] ^= 1;
    place.files.place(['content', 'b'], changed);
    const again = place.open();
    assert.deepEqual([...again.have], [0, 1]);
    assert.deepEqual([...again.unverified], [2, 3]);
    // It was killed before hashing the piece, which stays unverified even after a clean stop.
    place.open().close();
    const third = place.open();
    assert.deepEqual(checkAll(third, place), [3]);
    assert.deepEqual(rows(place), [0, 1, 3]);
  });

  for (const stop of ['clean stop', 'kill'] as const) {
    it(`hashes a file after a ${stop} if it changed at any time since it was complete`, (t) => {
      const place = setting(t);
      const store = place.open();
      putAll(store, place);
      store.flush();
      assert.deepEqual(store.markChanged(), []);
      const edited = place.content.bytes.slice();
      edited[3] ^= 1;
      place.files.place(['content'], edited);
      if (stop === 'clean stop') store.close();
      const again = place.open();
      assert.deepEqual([again.have.count, again.unverified.count], [0, 6]);
      assert.deepEqual(checkAll(again, place), [1, 2, 3, 4, 5]);
    });
  }

  for (const stop of ['clean stop', 'kill'] as const) {
    for (const hashed of [[], [0, 1, 2]]) {
      it(`knows that the user edited a file if a ${stop} interrupts the check after ${hashed.length} pieces`, (t) => {
        for (const length of [5 * PIECE + 7, 4 * PIECE + 7]) {
          const place = setting(t);
          const first = place.open();
          putAll(first, place);
          first.close();
          const edited = place.content.bytes.slice(0, length);
          edited[3] ^= 1;
          place.files.place(['content'], edited);
          for (let restarts = 0; restarts < 2; restarts++) {
            const interrupted = place.open();
            for (const piece of hashed) interrupted.checked(piece, piece !== 0);
            if (stop === 'clean stop') interrupted.close();
          }
          const last = place.open();
          assert.ok(checkAll(last, place).length > 0);
          assert.deepEqual(last.deletable(), []);
          assert.throws(() => last.claim(), isInTheWay);
          assert.deepEqual(place.files.content(['content']), edited);
        }
      });
    }

    it(`knows after a ${stop} that the user edited a file while it was downloaded`, (t) => {
      const place = setting(t);
      const first = place.open();
      for (const piece of [0, 1, 2]) writePiece(first, piece, place.content.piece(piece));
      const edited = place.files.content(first.names.path(0))!.slice();
      edited[3] ^= 1;
      place.files.place(first.names.path(0), edited);
      for (const piece of [3, 4]) writePiece(first, piece, place.content.piece(piece));
      if (stop === 'clean stop') first.close();
      const second = place.open();
      checkAll(second, place);
      assert.deepEqual([...second.have], [1, 2, 3, 4]);
      assert.throws(() => second.claim(), isInTheWay);
    });

    it(`resumes a download after a ${stop} if only the times of its file were changed`, (t) => {
      const place = setting(t);
      const first = place.open();
      const part = first.names.partPath(0);
      const touch = () => place.files.place(part, place.files.content(part)!);
      writePiece(first, 0, place.content.piece(0));
      first.close();
      for (const piece of [1, 2, 3]) {
        touch();
        const store = place.open();
        checkAll(store, place);
        store.claim();
        touch();
        writePiece(store, piece, place.content.piece(piece));
        if (stop === 'clean stop') store.close();
      }
      const last = place.open();
      checkAll(last, place);
      last.claim();
      putAll(last, place);
      last.flush();
      assert.deepEqual(place.files.content(['content']), place.content.bytes);
    });
  }

  it('resumes a download if only the times of its file were changed before a kill, and the check was interrupted', (t) => {
    const place = setting(t);
    const killed = place.open();
    writePiece(killed, 0, place.content.piece(0));
    place.files.place(killed.names.path(0), place.files.content(killed.names.path(0))!);
    writePiece(killed, 1, place.content.piece(1));
    // This piece has no row yet.
    writePiece(killed, 2, place.content.piece(2));
    place.open().close();
    const last = place.open();
    checkAll(last, place);
    last.claim();
    assert.deepEqual([...last.have], [0, 1, 2]);
  });

  it('knows that the user edited a file if it was killed right after giving the file its name', (t) => {
    for (const length of [PIECE, 2 * PIECE]) {
      const place = setting(t, single(length));
      const killed = place.open();
      place.files.rename = (...given) => {
        PowerCutFiles.prototype.rename.apply(place.files, given);
        throw new PowerCutError('killed');
      };
      assert.throws(() => {
        putAll(killed, place);
        killed.flush();
      }, PowerCutError);
      assert.deepEqual(place.files.content(['content']), place.content.bytes);
      place.files.place(['content'], place.content.bytes.with(3, place.content.bytes[3] ^ 1));
      const next = place.open();
      checkAll(next, place);
      assert.throws(() => next.claim(), isInTheWay);
    }
  });

  it('finds files at the end that changed while others were written', (t) => {
    const content = testContent(
      [
        { path: ['a'], length: 2 * PIECE },
        { path: ['b'], length: 2 * PIECE },
      ],
      { pieceLength: PIECE },
    );
    const place = setting(t, content);
    const store = place.open();
    for (const piece of [0, 2, 3]) writePiece(store, piece, content.piece(piece));
    const edited = place.files.content(store.names.path(0))!.slice();
    edited[0] ^= 1;
    place.files.place(store.names.path(0), edited);
    // This store writes to the file again, so its new time alone would prove nothing.
    writePiece(store, 1, content.piece(1));
    store.flush();
    // The process is killed here. The piece is still unverified, in addition to the last group.
    assert.deepEqual([...place.open().unverified], [0, 1, 3]);
    assert.deepEqual([store.markChanged(), [...store.have]], [[0], [1, 2, 3]]);
    assert.deepEqual(checkAll(store, place), []);
    assert.throws(() => store.claim(), isInTheWay);
    store.claim(true);
    for (const piece of [0, 1]) writePiece(store, piece, content.piece(piece));
    store.flush();
    assert.deepEqual(store.markChanged(), []);
    store.close();
    assert.equal(place.open().have.count, 4);
  });

  it('keeps pieces unverified if it stops before hashing all of them', (t) => {
    const place = setting(t);
    const store = place.open();
    putAll(store, place);
    const edited = place.content.bytes.slice();
    edited[5 * PIECE] ^= 1;
    place.files.place(store.names.path(0), edited);
    store.flush();
    assert.equal(store.markChanged().length, 6);
    for (const piece of [0, 1, 2]) store.checked(piece, true);
    store.close();
    assert.deepEqual([...place.open().unverified], [3, 4, 5]);
  });

  it('drops rows immediately if a file is missing or has the wrong length', (t) => {
    for (const change of ['missing', 'shorter', 'longer'] as const) {
      const place = setting(t);
      const store = place.open();
      putAll(store, place);
      store.close();
      if (change === 'missing') place.files.remove(['content']);
      else place.files.resize(['content'], place.content.info.size + (change === 'longer' ? 1 : -PIECE));
      const again = place.open();
      assert.deepEqual([rows(place), again.have.count], [[], 0], change);
      assert.equal(checkAll(again, place).length, { missing: 0, longer: 0, shorter: 4 }[change]);
      if (change === 'longer') assert.throws(() => again.claim(), isInTheWay);
    }
  });

  it('finds a content that another program has saved', (t) => {
    const place = setting(t);
    place.files.place(['content'], place.content.bytes);
    const store = place.open();
    assert.deepEqual([store.have.count, store.unverified.count], [0, 6]);
    assert.equal(checkAll(store, place).length, 6);
    store.close();
    assert.equal(place.open().have.count, 6);
  });

  it('trusts files that were just hashed, except for those changed since', (t) => {
    const content = testContent(
      [
        { path: ['a'], length: 2 * PIECE },
        { path: ['b'], length: 2 * PIECE },
      ],
      { pieceLength: PIECE },
    );
    const place = setting(t, content);
    for (const [at, { path }] of [...content.info.files].entries()) place.files.place(path, content.file(at));
    const store = place.open();
    const hashed = stateTable(2, (index) => ({
      ...place.files.stat(content.info.files.at(index).path)!,
      ...(index === 1 && { ctimeNs: -1n }),
    }));
    store.adopt(hashed);
    assert.deepEqual(
      [[...store.have], [...store.unverified], rows(place)],
      [
        [0, 1],
        [2, 3],
        [0, 1],
      ],
    );
    const other = setting(t);
    const empty = other.open();
    empty.adopt(hashed);
    assert.deepEqual([empty.have.count, rows(other)], [0, []]);
  });

  it('does not truncate a file that is too long', (t) => {
    const place = setting(t);
    place.files.place(['content'], new Uint8Array(place.content.info.size + 1));
    const store = place.open();
    assert.throws(() => writePiece(store, 0, place.content.piece(0)), isInTheWay);
    assert.equal(store.have.count, 0);
    assert.equal(place.files.content(['content'])?.length, place.content.info.size + 1);
  });

  it('leaves a file alone that appears while the store is open', (t) => {
    const place = setting(t);
    const store = place.open();
    store.claim();
    const mine = place.content.bytes.slice(0, 2 * PIECE);
    place.files.place(['content'], mine);
    assert.throws(() => writePiece(store, 1, place.content.piece(1)), isInTheWay);
    assert.deepEqual(place.files.content(['content']), mine);
    assert.equal(store.have.has(1), false);
  });

  it('does not count pieces that could not be written, and continues when writing works again', (t) => {
    const place = setting(t);
    const store = place.open();
    for (const method of ['resize', 'write'] as const) {
      place.files.failNext = { method, code: 'DISK_FULL' };
      assert.throws(
        () => writePiece(store, 0, place.content.piece(0)),
        (error) => error instanceof FileError && error.code === 'DISK_FULL',
      );
      assert.equal(store.have.has(0), false);
    }
    writePiece(store, 0, place.content.piece(0));
    store.flush();
    assert.deepEqual(rows(place), [0]);
  });

  it('does not count a group whose sync failed, even if it can be read', (t) => {
    const place = setting(t);
    const store = place.open();
    writePiece(store, 0, place.content.piece(0));
    place.files.failNext = { method: 'sync', code: 'FILE_FAILED' };
    assert.throws(
      () => writePiece(store, 1, place.content.piece(1)),
      (error) => error instanceof LostPiecesError && error.pieces.join() === '0,1',
    );
    assert.deepEqual([rows(place), [...store.have]], [[], []]);
    putAll(store, place);
    store.flush();
    assert.equal(rows(place).length, 6);
  });

  it('does not count pieces of a file that was deleted while it was being written', (t) => {
    const place = setting(t);
    const store = place.open(100 * PIECE);
    writePiece(store, 0, place.content.piece(0));
    const { sync } = PowerCutFiles.prototype;
    // Syncing a deleted file still succeeds while it is open.
    place.files.sync = (paths) => {
      sync.call(place.files, paths);
      place.files.remove(store.names.path(0));
    };
    assert.throws(() => store.flush(), LostPiecesError);
    assert.deepEqual(rows(place), []);
  });

  it('deletes rows before it changes their pieces', (t) => {
    const place = setting(t);
    const store = place.open();
    putAll(store, place);
    store.flush();
    // The process is killed, and the unverified piece is downloaded again instead of hashed.
    const again = place.open();
    place.files.cutAfter(0);
    assert.throws(() => writePiece(again, 5, place.content.piece(5)), PowerCutError);
    assert.deepEqual(rows(place), [0, 1, 2, 3, 4]);
    // The file is truncated by another program, found by a re-check, and extended again.
    place.files.cutAfter(Number.POSITIVE_INFINITY);
    again.markAllUnverified();
    place.files.place(['content'], place.content.bytes.subarray(0, 2 * PIECE));
    place.files.cutAfter(0);
    assert.equal(again.checked(0, true), true);
    assert.throws(() => again.claim(), PowerCutError);
    assert.deepEqual(rows(place), []);
  });

  it('has no row for a piece that is not on the disk and loses no finished group, wherever the power is cut', async () => {
    const folder = temporaryFolder();
    let runs = 0;
    const lengths = fc.array(fc.oneof(fc.constantFrom(0, PIECE, 3 * PIECE), fc.nat(3 * PIECE)), {
      minLength: 1,
      maxLength: 4,
    });
    const act = fc.oneof(
      { weight: 8, arbitrary: fc.record({ what: fc.constantFrom('put', 'run'), piece: fc.nat(20) }) },
      {
        weight: 2,
        arbitrary: fc.record({
          what: fc.constantFrom('flush', 'restart', 'kill', 'recheck', 'damage'),
          piece: fc.nat(20),
        }),
      },
    );
    const lives = fc.array(fc.record({ acts: fc.array(act, { maxLength: 20 }), cutAfter: fc.nat(25) }), {
      minLength: 1,
      maxLength: 4,
    });
    await fc.assert(
      fc.property(lengths, fc.boolean(), lives, fc.nat(), (sizes, padFiles, plan, seed) => {
        let state = seed >>> 0;
        const random = () => {
          state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
          return state / 2 ** 32;
        };
        const content = testContent(
          sizes.map((length, i) => ({ path: [String(i)], length })),
          { pieceLength: PIECE, padFiles },
        );
        const { info, sha1 } = content;
        if (info.pieceCount === 0) return;
        const database = PeerDatabase.open(join(folder, `${runs++}.db`));
        database.saveContent({ sha1, folder: '/x', metainfo: content.metainfo });
        const files = new PowerCutFiles();
        const open = () => {
          const store = PieceStore.open({ database, files, info, groupBytes: 2 * PIECE });
          checkAll(store, { content });
          // A damaged file may no longer be recognized as our own.
          store.claim(true);
          return store;
        };
        let isDamaged = false;
        /** Rows of undamaged pieces. */
        let safe = new Set<number>();
        const noteSafe = () => {
          for (const offset of database.chunks(sha1)) safe.add(offset / PIECE);
        };
        for (const { acts, cutAfter } of plan) {
          files.cutAfter(cutAfter);
          try {
            let store = open();
            for (const { what, piece } of acts) {
              const at = piece % info.pieceCount;
              const run = [at + 2, at, at + 1].map((each) => each % info.pieceCount);
              if (what === 'put') writePiece(store, at, content.piece(at));
              else if (what === 'run') writePieces(store, bytesByPiece(content, run));
              else if (what === 'flush') store.flush();
              else if (what === 'recheck') store.markAllUnverified();
              else if (what === 'damage') {
                const index = [...info.files].findIndex(({ kind, length }) => kind === 'file' && length > 0);
                store.flush();
                const path = store.names.path(index);
                const bytes = files.content(path);
                if (!bytes) continue;
                // A file restored from a backup without its end, which its length reveals.
                isDamaged = true;
                store.close();
                files.place(path, bytes.subarray(0, bytes.length - 1));
                safe = new Set(
                  [...safe].filter((one) => one * PIECE >= info.files.at(index).offset + info.files.at(index).length),
                );
                store = open();
              } else {
                if (what === 'restart') store.close();
                store = open();
              }
              if (what === 'recheck') checkAll(store, { content });
              noteSafe();
            }
          } catch (error) {
            const cause = error instanceof LostPiecesError ? error.cause : error;
            if (!(cause instanceof PowerCutError)) throw error;
          }
          files.restore(random);
          for (const [index, { path }] of [...info.files].entries()) {
            const named = files.content(path);
            if (named && !isDamaged)
              assert.deepEqual(named, content.file(index), 'a file with its final name is complete');
          }
          const there = new Uint8Array(PIECE);
          const reader = PieceStore.open({ database, files, info, groupBytes: 2 * PIECE });
          // The pieces of all rows are on the disk, whether the rows are trusted or not.
          for (const piece of rows({ database, content } as Setting)) {
            const bytes = there.subarray(0, content.piece(piece).length);
            reader.read(piece * PIECE, bytes);
            assert.deepEqual(bytes, content.piece(piece), `row of piece ${piece}`);
          }
          checkAll(reader, { content });
          for (const piece of safe) assert.ok(reader.have.has(piece), `piece ${piece} had a row and was lost`);
        }
        const last = open();
        for (let piece = 0; piece < info.pieceCount; piece++) {
          writePiece(last, piece, content.piece(piece));
        }
        last.flush();
        last.finish();
        last.close();
        for (const [index, { path, kind, length }] of [...info.files].entries()) {
          if (kind === 'file' && length > 0) assert.deepEqual(files.content(path), content.file(index));
        }
        database.close();
      }),
      { numRuns: 40 },
    );
  });
});
