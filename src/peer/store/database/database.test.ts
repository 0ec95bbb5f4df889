import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DatabaseSync, StatementSync } from 'node:sqlite';
import { describe, it } from 'node:test';
import { StorageError } from '../../../runtime/files/sqlite-file.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { PEER_FILE } from '../../base/peer-file.ts';
import { MAX_COUNTED_CHUNKS, PeerDatabase } from './database.ts';

/** SQLite could mistake each of these for a number. */
const DIGITS = '1234567890'.repeat(4);
const EXPONENT = `1e${'0'.repeat(38)}`;
const content = (sha1: string) => ({ sha1, folder: '/downloads', metainfo: Uint8Array.of(1, 2, 3) });

describe('The database of a peer', () => {
  it('pages through any number of pieces, and counts only up to a limit', () => {
    const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
    const offsets = Array.from({ length: MAX_COUNTED_CHUNKS + 2 }, (_, i) => i * 2 ** 24);
    database.saveContent(content(DIGITS));
    database.change(DIGITS, { addChunks: offsets });
    const page = (sha1: string, after?: number): object => {
      const { chunks, ...position } = database.chunkPage(sha1, 1, after);
      return { offset: chunks[0]?.offset, ...position };
    };
    assert.deepEqual(page(DIGITS), { offset: 0, before: 0, total: null, next: 0 });
    assert.deepEqual(page(DIGITS, 0), { offset: offsets[1], before: 1, total: null, next: offsets[1] });
    assert.deepEqual(page(DIGITS, offsets.at(-2)), { offset: offsets.at(-1), before: null, total: null, next: null });
    assert.deepEqual(page(EXPONENT), { offset: undefined, before: 0, total: 0, next: null });
    database.close();
  });

  it('keeps the pieces of each content across restarts, whatever its sha1 looks like', () => {
    const path = join(temporaryFolder(), 'sub', PEER_FILE);
    const database = PeerDatabase.open(path);
    for (const [at, sha1] of [DIGITS, EXPONENT, 'a'.repeat(40)].entries()) {
      database.saveContent(content(sha1));
      database.change(sha1, { addChunks: [32_768, 0, 16_384 * (at + 3)] });
    }
    database.close();
    database.close();
    const again = PeerDatabase.open(path);
    assert.deepEqual(again.contents(), [DIGITS, EXPONENT, 'a'.repeat(40)].map(content));
    assert.deepEqual(again.chunks(DIGITS), [0, 32_768, 49_152]);
    assert.deepEqual(again.chunks(EXPONENT), [0, 32_768, 65_536]);
    assert.deepEqual(again.chunks('b'.repeat(40)), []);
    again.close();
    const plain = new DatabaseSync(path);
    const rows = plain.prepare('SELECT DISTINCT sha1, typeof(sha1) AS type FROM CHUNK ORDER BY sha1').all();
    assert.deepEqual(
      rows.map(({ sha1, type }) => `${type} ${sha1}`),
      [`text ${DIGITS}`, `text ${EXPONENT}`, `text ${'a'.repeat(40)}`],
    );
    plain.close();
  });

  it('reads the columns of a content once while it opens, and again after a write', (t) => {
    const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
    t.after(() => database.close());
    database.saveContent(content(DIGITS), { name: 'a', isShared: true });
    const { mock } = t.mock.method(StatementSync.prototype, 'all');
    database.rememberingRows(() => {
      for (const column of ['saved', 'added', 'unwanted', 'renamed', 'manifestHash', 'version', 'notCopied'] as const)
        database[column](DIGITS);
      assert.equal(mock.callCount(), 1);
      database.saveVersion(DIGITS, Uint8Array.of(7));
      assert.deepEqual([database.version(DIGITS), database.hasContent(EXPONENT)], [Uint8Array.of(7), false]);
    });
  });

  it('supports offsets beyond 32 bits', () => {
    const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
    const offset = 2 ** 50;
    database.change(DIGITS, { addChunks: [offset], addTail: [offset] });
    assert.deepEqual([database.chunks(DIGITS), database.tail(DIGITS)], [[offset], [offset]]);
    database.close();
  });

  it('applies a change completely or not at all', () => {
    const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
    database.saveContent(content(DIGITS));
    database.change(DIGITS, { addChunks: [0, 1], addTail: [1] });
    // No statement can take this.
    const broken = [1n] as unknown as number[];
    assert.throws(() => database.change(DIGITS, { removeChunks: [0], addChunks: [2], addTail: broken }), StorageError);
    assert.deepEqual(database.chunks(DIGITS), [0, 1]);
    database.change(DIGITS, { removeChunks: [0, 7], addChunks: [1, 2], removeTail: [1], addTail: [2] });
    assert.deepEqual([database.chunks(DIGITS), database.tail(DIGITS)], [[1, 2], [2]]);
    database.close();
  });

  it('keeps the states in which files were verified, and whether the last stop was clean', () => {
    const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
    database.saveContent(content(DIGITS));
    const known = () => {
      const { isClean, stampOf } = database.knownFiles(DIGITS);
      const all = Array.from({ length: 10 }, (_, index) => [index, stampOf(index)] as const);
      return { isClean, stamps: new Map(all.filter(([, stamp]) => stamp)) };
    };
    assert.deepEqual(known(), { isClean: false, stamps: new Map() });
    const stamps = new Map([
      [3, { bytes: 5, changed: '1234567890123456789' }],
      [4, { bytes: 6, changed: '1' }],
    ]);
    database.change(DIGITS, { files: stamps, clean: true });
    database.saveContent({ ...content(DIGITS), folder: '/elsewhere' });
    assert.deepEqual(known(), { isClean: true, stamps });
    database.change(DIGITS, { files: new Map([[3, { bytes: 5, changed: '2' }]]), clean: false });
    stamps.set(3, { bytes: 5, changed: '2' });
    assert.deepEqual(known(), { isClean: false, stamps });
    database.close();
  });

  it('changes and removes the entries of single files, whichever rows they share', () => {
    const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
    const made = new Map([-1, 0, 2, 63, 64, 1_000].map((index) => [index, `"${index}"\n`]));
    database.change(DIGITS, { made });
    assert.deepEqual(new Map(database.madeFiles(DIGITS)), made);
    database.change(DIGITS, {
      made: new Map([
        [63, undefined],
        [1, ''],
      ]),
    });
    made.set(1, '').delete(63);
    assert.deepEqual(new Map(database.madeFiles(DIGITS)), made);
    database.close();
  });

  it('removes a content with all its rows, and no other', () => {
    const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
    for (const sha1 of [DIGITS, EXPONENT]) {
      database.saveContent(content(sha1));
      database.change(sha1, { addChunks: [1], addTail: [1], files: new Map([[0, { bytes: 1, changed: '1' }]]) });
    }
    database.removeContent(DIGITS);
    assert.deepEqual(
      [database.chunks(DIGITS), database.tail(DIGITS), database.knownFiles(DIGITS).stampOf(0)],
      [[], [], undefined],
    );
    assert.deepEqual([database.chunks(EXPONENT), database.tail(EXPONENT)], [[1], [1]]);
    assert.deepEqual(database.contents(), [content(EXPONENT)]);
    database.close();
  });

  it('is refused if it belongs to another program', () => {
    const path = join(temporaryFolder(), PEER_FILE);
    const foreign = new DatabaseSync(path);
    foreign.exec('CREATE TABLE x (y); PRAGMA application_id = 7');
    foreign.close();
    assert.throws(
      () => PeerDatabase.open(path),
      (error) => error instanceof StorageError && error.code === 'FOREIGN_FILE',
    );
  });
});
