import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import { commonFiles } from '../../../bittorrent/files/compare-tables.ts';
import { earlierIndex } from '../../../bittorrent/files/file-runs.ts';
import { tableOf } from '../../../bittorrent/files/table-builder.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { PEER_FILE } from '../../base/peer-file.ts';
import { PeerDatabase } from './database.ts';
import { entryReader } from './file-entries.ts';
import { moveDownload } from './move-download.ts';

/** A name that begins with a dot is a pad file. */
const filesOf = (names: readonly string[]) =>
  tableOf(
    'top',
    names.map((name) => ({ path: [name], length: 1, kind: name[0] === '.' ? 'pad' : 'file' })),
  );
const numbered = (count: number, start = 'file') => Array.from({ length: count }, (_, at) => `${start}-${at}`);
const torrentOf = (names: readonly string[]) => new Uint8Array(Buffer.from(names.join(' is in this long list, ')));

/** The versions of one path in a real database. The entry of each file is its name. */
class Path {
  readonly folder = temporaryFolder();
  readonly database = PeerDatabase.open(join(this.folder, PEER_FILE));
  readonly raw = new DatabaseSync(join(this.folder, PEER_FILE));
  sha1: string | undefined;
  names: readonly string[] = [];
  #number = 0;

  constructor(t: TestContext) {
    t.after(() => this.close());
  }

  close() {
    if (this.raw.isOpen) this.raw.close();
    this.database.close();
  }

  publish(names: readonly string[]) {
    const { database, sha1: replaces } = this;
    const sha1 = String(++this.#number).padStart(40, '0');
    const runs = commonFiles(filesOf(this.names), filesOf(names));
    const added = [...names.entries()].filter(
      ([index, name]) => name[0] !== '.' && earlierIndex(runs, index) === undefined,
    );
    database.withoutSyncs(() => {
      const content = { sha1, folder: '/x', metainfo: torrentOf(names) };
      database.saveContent(content, { name: 'top', isShared: false }, { replaces });
      database.saveManifest(sha1, sha1, torrentOf(names), replaces);
      if (replaces) database.passEntries(replaces, sha1, runs, names.length);
      if (replaces) database.removeContent(replaces);
      database.change(sha1, { made: replaces ? added : [[-1, 'folder'], ...added] });
    });
    this.sha1 = sha1;
    this.names = names;
  }

  assertRight(database = this.database) {
    const sha1 = this.sha1!;
    const expected = new Map([[-1, 'folder'], ...[...this.names.entries()].filter(([, name]) => name[0] !== '.')]);
    assert.deepEqual(new Map(database.madeFiles(sha1)), expected);
    const entryOf = entryReader(database.fileLists(sha1).made);
    for (let index = -1; index < this.names.length; index++) assert.equal(entryOf(index), expected.get(index));
    assert.deepEqual(
      [database.metainfo(sha1), database.manifest(sha1)],
      [torrentOf(this.names), torrentOf(this.names)],
    );
  }

  rows = (table: string) =>
    new Set(
      this.raw
        .prepare(`SELECT * FROM ${table}`)
        .all()
        .map((row) => JSON.stringify(row)),
    );
}

test('each file keeps its entry through any series of versions, and nothing stays behind', async (t) => {
  const change = fc.record({
    at: fc.nat(700),
    removed: fc.nat(150),
    added: fc.nat(150),
    kind: fc.constantFrom('move', 'pad', 'new'),
  });
  await fc.assert(
    fc.property(fc.array(change, { minLength: 1, maxLength: 12 }), (changes) => {
      const path = new Path(t);
      path.publish(numbered(700));
      for (const [number, { at, removed, added, kind }] of changes.entries()) {
        const names = [...path.names];
        const taken = names.splice(at, removed, ...numbered(added, `${kind === 'pad' ? '.' : ''}v${number}`));
        path.publish([...names, ...(kind === 'move' ? taken : []), `last-${number}`]);
        path.assertRight();
        assert.ok(path.rows('BASE').size <= 2);
      }
      path.database.removeContent(path.sha1!);
      for (const table of ['MADE', 'BASE', 'TORRENT']) assert.equal(path.rows(table).size, 0, table);
      path.close();
    }),
    { numRuns: 25 },
  );
});

test('a version that shifts all indexes rewrites a few rows, and stores only a patch of its torrent', (t) => {
  const path = new Path(t);
  path.publish(numbered(5_000));
  path.publish(path.names.toSpliced(2_000, 1));
  for (const next of [['first', ...path.names], path.names.slice(3), [...path.names.slice(4), path.names[3]]]) {
    const before = [path.rows('MADE'), path.rows('BASE')];
    path.publish(next);
    path.assertRight();
    assert.ok(path.rows('MADE').difference(before[0]).size <= 3);
    assert.deepEqual(path.rows('BASE'), before[1]);
    assert.ok(Number(path.raw.prepare('SELECT length(metainfo) AS bytes FROM TORRENT').get()!.bytes) < 300);
  }
});

test('a later version moves to another database with its entries and its bases', (t) => {
  const path = new Path(t);
  const other = new Path(t);
  for (const each of [path, other]) each.publish(numbered(900));
  other.publish(numbered(901));
  for (const first of ['a', 'b']) path.publish([first, ...path.names]);
  const download = { sha1: path.sha1!, folder: '/x', name: 'top', added: 0, isMade: 1, isShared: 0 };
  moveDownload(download, path.folder, { dataFolder: other.folder, folder: '/x', replaces: [other.sha1!] }, true);
  path.assertRight(other.database);
  assert.deepEqual(other.rows('BASE'), path.rows('BASE'));
  assert.equal(other.rows('MADE').size, path.rows('MADE').size);
});
