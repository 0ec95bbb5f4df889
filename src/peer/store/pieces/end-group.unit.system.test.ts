import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { Scope } from '../../../runtime/scope.ts';
import { Random } from '../../../runtime/testing/random.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { PEER_FILE } from '../../base/peer-file.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { FileError, type FilePath } from '../../disk/file-layer.ts';
import { PeerDatabase } from '../database/database.ts';
import { LostPiecesError } from '../database/piece-rows.ts';
import { BackgroundSyncFiles, PowerCutError } from '../testing/storage-faults.ts';
import { type TestContent, testContent } from '../testing/test-content.ts';
import { PIECE as COPY_PIECE, TestCopy } from '../testing/test-copy.ts';
import { writePieces } from '../testing/write-pieces.ts';
import { PieceStore } from './piece-store.ts';

const PIECE = 1024;
const diskError = () => new FileError('DISK_FULL', 'folder', 'the disk is full');
const contentOf = (lengths: readonly number[]) =>
  testContent(
    lengths.map((length, index) => ({ path: [`${index}`], length })),
    { pieceLength: PIECE },
  );

function storeOf(database: PeerDatabase, content: TestContent, scope = Scope.root()) {
  const { sha1, info, metainfo } = content;
  database.saveContent({ sha1, folder: '/x', metainfo });
  const files = new BackgroundSyncFiles();
  const open = () => PieceStore.open({ database, files, info });
  const store = open();
  store.claim();
  return {
    files,
    store,
    open,
    put: (...pieces: number[]) => writePieces(store, new Map(pieces.map((piece) => [piece, content.piece(piece)]))),
    flush: () => store.flushInBackground(scope),
    rows: () => database.chunks(sha1).map((offset) => offset / PIECE),
    /** The indexes of the files that have their final names. */
    named: () => info.files.where((index) => files.content(info.files.pathOf(index))),
  };
}

function newDatabase(t: TestContext): PeerDatabase {
  const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE), SYSTEM_CLOCK, true);
  t.after(() => database.close());
  return database;
}

describe('A group that ends in the background', () => {
  /** The third file has the pieces 2 and 3. */
  const content = contentOf([PIECE, PIECE, 2 * PIECE, PIECE]);

  it('gets rows and final names only after its sync, and the next group fills meanwhile', async (t) => {
    const { files, store, put, flush, rows, named } = storeOf(newDatabase(t), content);
    put(0, 1, 2);
    const ending = flush();
    put(3, 4);
    await nextTurn();
    assert.deepEqual([store.have.isFull, rows(), named()], [true, [], []]);
    files.endSync();
    await ending;
    assert.deepEqual([rows(), named(), store.groupBytes], [[0, 1, 2], [0, 1], 2 * PIECE]);
    store.flush();
    assert.deepEqual([rows(), named(), store.markChanged()], [[0, 1, 2, 3, 4], [0, 1, 2, 3], []]);
  });

  it('is lost if its sync fails, and so is the open group, whose error that may be', async (t) => {
    const { files, store, put, flush, rows, named } = storeOf(newDatabase(t), content);
    put(0);
    store.flush();
    put(1, 2);
    const ending = flush()!;
    put(3, 4);
    const cause = diskError();
    files.endSync(cause);
    await assert.rejects(ending, { code: 'CHUNKS_LOST', pieces: [1, 2, 3, 4], cause });
    store.flush();
    assert.deepEqual([[...store.have], rows(), named()], [[0], [0], [0]]);
    put(1, 2, 3, 4);
    store.flush();
    assert.deepEqual(named(), [0, 1, 2, 3]);
  });

  it('is lost if one of its files is deleted during the sync', async (t) => {
    const { files, store, put, flush, rows, named } = storeOf(newDatabase(t), content);
    put(0, 2);
    const ending = flush()!;
    files.remove(store.names.path(2));
    assert.throws(() => put(3), { code: 'MISSING' });
    files.endSync();
    await assert.rejects(ending, { code: 'CHUNKS_LOST', pieces: [0, 2] });
    assert.deepEqual([rows(), named()], [[], []]);
  });

  it('gives no final name to a file that is edited during the sync', async (t) => {
    const { files, store, put, flush, named } = storeOf(newDatabase(t), content);
    put(0, 1);
    const ending = flush();
    files.place(store.names.path(1), new Uint8Array(PIECE));
    files.endSync();
    await ending;
    assert.deepEqual([named(), store.markChanged()], [[0], [1]]);
  });

  it('vouches for no edit that comes between its rows and its renaming', async (t) => {
    const many = contentOf(Array(200).fill(PIECE));
    // Each step then takes a turn of its own.
    let now = 0;
    const scope = Scope.root({ clock: { ...SYSTEM_CLOCK, now: () => (now += 1_000) } });
    const { files, store, put, flush, named } = storeOf(newDatabase(t), many, scope);
    put(...many.info.files.stored());
    const ending = flush();
    files.endSync();
    while (named().length === 0) await nextTurn();
    assert.ok(store.names.isPart(199));
    files.place(store.names.path(199), new Uint8Array(PIECE));
    await ending;
    assert.deepEqual(store.markChanged(), [199]);
  });

  it('is abandoned when its scope closes', async (t) => {
    const scope = Scope.root();
    const { files, put, flush, rows, named } = storeOf(newDatabase(t), content, scope);
    put(0, 1);
    const ending = flush();
    await scope.close();
    files.endSync();
    await ending;
    assert.deepEqual([rows(), named()], [[], []]);
  });

  it('leaves only true rows, and complete files under final names, whenever the power is cut', async (t) => {
    const database = newDatabase(t);
    const lengths = fc.array(fc.integer({ min: 1, max: 3 * PIECE }), { minLength: 2, maxLength: 6 });
    const act = fc.oneof(fc.nat(20), fc.nat(20), fc.constantFrom('begin', 'begin', 'end', 'end', 'fail'));
    const acts = fc.array(act, { minLength: 10, maxLength: 40, size: 'max' });
    const check = fc.asyncProperty(lengths, acts, fc.nat(60), fc.nat(), async (sizes, plan, cutAfter, seed) => {
      const content = contentOf(sizes);
      const { files, open, put, flush, rows, named } = storeOf(database, content);
      const injected = diskError();
      const rethrowUnexpected = (error: unknown) => {
        const cause = error instanceof LostPiecesError ? error.cause : error;
        if (cause !== injected) throw cause;
      };
      files.cutAfter(cutAfter);
      let ending: Promise<void> | undefined;
      try {
        for (const step of plan) {
          if (typeof step === 'number') put(step % content.info.pieceCount);
          else if (step === 'begin') ending ??= flush();
          else if (ending) {
            files.endSync(step === 'fail' ? injected : undefined);
            await ending.catch(rethrowUnexpected);
            ending = undefined;
          }
        }
      } catch (error) {
        if (!((error instanceof LostPiecesError ? error.cause : error) instanceof PowerCutError)) throw error;
      }
      const random = new Random(seed);
      files.restore(() => random.next());
      for (const index of named())
        assert.deepEqual(files.content(content.info.files.pathOf(index)), content.file(index));
      const written = rows();
      const reader = open();
      for (const piece of written) {
        const bytes = new Uint8Array(content.piece(piece).length);
        reader.read(piece * PIECE, bytes);
        assert.deepEqual(bytes, content.piece(piece), `row of piece ${piece}`);
      }
      database.removeContent(content.sha1);
    });
    await fc.assert(check, { numRuns: 100 });
  });
});

describe('While the writing thread syncs a group', () => {
  /** Four files of one piece each. The first two are a group, whose sync ends when the test says so. */
  async function syncing(t: TestContext) {
    const entries = Object.fromEntries(['a', 'b', 'c', 'd'].map((name) => [name, name.repeat(COPY_PIECE)]));
    const sync = Promise.withResolvers<void>();
    t.after(() => sync.resolve());
    const copy = new TestCopy(t, entries);
    t.mock.getter(PieceStore.prototype, 'isGroupFull', function (this: PieceStore) {
      return this.groupBytes >= 2 * COPY_PIECE;
    });
    const { mock } = t.mock.method(
      DiskFiles.prototype,
      'syncInBackground',
      (_: readonly FilePath[]): Promise<void> | undefined => undefined,
    );
    mock.mockImplementationOnce(() => sync.promise);
    await copy.begin();
    await copy.put([0, 1]);
    assert.equal(mock.callCount(), 1);
    const named = () => copy.files().filter((name) => name in entries);
    const rows = () => {
      using database = new DatabaseSync(join(copy.dataFolder, PEER_FILE), { readOnly: true });
      return database
        .prepare('SELECT offset FROM CHUNK')
        .all()
        .map(({ offset }) => Number(offset) / COPY_PIECE);
    };
    return { copy, sync, named, rows };
  }

  /** The threads are in this process, and a message takes one turn. */
  async function isWaiting(call: Promise<unknown>): Promise<boolean> {
    let hasSettled = false;
    void Promise.allSettled([call]).then(() => {
      hasSettled = true;
    });
    for (let turn = 0; turn < 50; turn++) await nextTurn();
    return !hasSettled;
  }

  const calls: Record<string, (copy: TestCopy) => Promise<unknown>> = {
    close: (copy) => copy.close(),
    finish: (copy) => copy.storage.of(copy.sha1).finish(true),
    stop: (copy) => copy.storage.close(),
  };
  for (const [name, call] of Object.entries(calls)) {
    it(`it takes pieces, and \`${name}\` waits`, async (t) => {
      const { copy, sync, named, rows } = await syncing(t);
      await copy.put([2]);
      const called = call(copy);
      assert.deepEqual([await isWaiting(called), rows(), named()], [true, [], []]);
      sync.resolve();
      await called;
      assert.deepEqual(
        [rows(), named()],
        [
          [0, 1, 2],
          ['a', 'b', 'c'],
        ],
      );
    });
  }

  it('it takes no more than one further group', async (t) => {
    const { copy, sync, named } = await syncing(t);
    await copy.put([2, 3]);
    const put = copy.put([3]);
    assert.ok(await isWaiting(put));
    sync.resolve();
    await put;
    assert.deepEqual([await copy.storage.of(copy.sha1).finish(true), named()], [[], ['a', 'b', 'c', 'd']]);
  });

  it('a failure reaches `finish`, and the lost pieces can be written again', async (t) => {
    const { copy, sync, named, rows } = await syncing(t);
    await copy.put([2, 3]);
    const finished = copy.storage.of(copy.sha1).finish(true);
    sync.reject(diskError());
    await assert.rejects(finished, { code: 'CHUNKS_LOST', pieces: [0, 1, 2, 3] });
    assert.deepEqual([rows(), named()], [[], []]);
    await copy.complete();
    assert.deepEqual(rows(), [0, 1, 2, 3]);
    assert.deepEqual(Buffer.concat(named().map((name) => readFileSync(copy.path(name)))), copy.tree.data);
  });
});
