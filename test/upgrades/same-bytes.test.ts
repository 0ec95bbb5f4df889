// Compares what this checkout stores and sends with release 0.6.0, whose source runs in this process.

import assert from 'node:assert/strict';
import { chmodSync, cpSync, mkdirSync, renameSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import * as fc from 'fast-check';
import { SENT_SECRET_BYTES } from '../../src/bittorrent/metainfo.ts';
import { isAddedPad } from '../../src/bittorrent/pad-files.ts';
import { noise } from '../../src/peer/base/manifest/testing/test-data.ts';
import { PEER_FILE } from '../../src/peer/base/peer-file.ts';
import { stateOf } from '../../src/peer/disk/file-identity.ts';
import { isSameStored, parsedState } from '../../src/peer/disk/stored-state.ts';
import { readMetainfo } from '../../src/peer/store/base/local-metainfo.ts';
import type { MakeTorrentOptions } from '../../src/peer/store/create-torrent/make-torrent.ts';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { releaseOf, sourceOf } from './releases.ts';

const PIECE = 16 * 1024;
const RUNS = 4;

type Modules = typeof import('../../src/peer/store/create-torrent/make-torrent.ts') &
  typeof import('../../src/peer/store/create-torrent/hash-memory.ts') &
  typeof import('../../src/peer/store/testing/in-process-machine.ts') &
  typeof import('../../src/peer/store/testing/test-copy.ts') &
  typeof import('../../src/sharing/urls/work-folder.ts');

async function modulesIn(root: string, urls: string): Promise<Modules> {
  const paths = [
    'peer/store/create-torrent/make-torrent',
    'peer/store/create-torrent/hash-memory',
    'peer/store/testing/in-process-machine',
    'peer/store/testing/test-copy',
    `${urls}/work-folder`,
  ];
  const all = await Promise.all(paths.map((path) => import(pathToFileURL(join(root, `src/${path}.ts`)).href)));
  return Object.assign({}, ...all);
}

const former = await modulesIn(await sourceOf(releaseOf('0.6.0')), 'peer/urls');
const present = await modulesIn(join(import.meta.dirname, '../..'), 'sharing/urls');

/** Few lengths, so that files take the places of others, and pad files have equal lengths. */
const length = fc.constantFrom(0, 1, 100, 100, 100, 700, PIECE, 3 * PIECE + 5, 9 * PIECE);
const folder = fc.constantFrom('', '', 'a/', 'a.b/', 'a/b/', 'ä/', '\u{1f600}/', '\uff5e/', 'z/', '.pad/');
const name = fc.constantFrom('0', '100', '100-2', 'a-b', 'm5x', 'é', '\u{1f600}.txt', '\uff5e.txt');
const change = fc.record({
  what: fc.constantFrom('write', 'write', 'write', 'link', 'resize', 'resize', 'remove', 'remove', 'rename', 'chmod'),
  path: fc.tuple(folder, name).map((parts) => parts.join('')),
  pick: fc.nat(),
  length,
});
type Change = typeof change extends fc.Arbitrary<infer Value> ? Value : never;

/** A real folder that is large enough to keep its pieces. */
class Tree {
  readonly path = join(temporaryFolder(), 'tree');
  readonly #files = new Set<string>();
  #writes = 0;

  constructor() {
    // Large files between small ones make pad files worthwhile.
    for (let index = 0; index < 8; index++) {
      this.#write(`m${index}`, 9 * PIECE + index);
      for (const end of ['-a', '-b']) this.#write(`m${index}${end}`, 100);
    }
    this.#write('y', 1 << 20);
    this.#files.delete('y');
  }

  apply({ what, path, pick, length }: Change): void {
    const picked = [...this.#files][pick % this.#files.size];
    if (what === 'write' || picked === undefined) this.#write(path, length);
    else if (what === 'resize') this.#write(picked, length);
    else if (what === 'remove') this.#clear(picked);
    else if (what === 'chmod') chmodSync(join(this.path, picked), 0o750);
    else if (what === 'link') symlinkSync('b', this.#clear(`${path}.link`));
    else if (picked !== path) {
      renameSync(join(this.path, picked), this.#clear(path));
      this.#files.delete(picked);
      this.#files.add(path);
    }
  }

  #write(path: string, length: number): void {
    writeFileSync(this.#clear(path), noise(length, ++this.#writes));
    this.#files.add(path);
  }

  /** @returns the full path */
  #clear(path: string): string {
    const fullPath = join(this.path, path);
    mkdirSync(dirname(fullPath), { recursive: true });
    rmSync(fullPath, { force: true });
    this.#files.delete(path);
    return fullPath;
  }
}

/** Makes a torrent as a new process would. */
async function hashed(modules: Modules, path: string, records: string, options: MakeTorrentOptions) {
  await using scope = modules.scopeWithSettledFiles();
  const memory = new modules.HashMemory(records, scope);
  let hasRead = false;
  const onProgress = () => {
    hasRead = true;
  };
  const made = await modules.makeTorrent(path, { ...options, pieceLength: PIECE, scope, memory, onProgress });
  const bytes = { torrent: Buffer.from(made.metainfo), manifest: Buffer.from(made.manifest), skipped: made.skipped };
  return { bytes, hasRead };
}

const sent = () => ({ from: 'me', secret: new Uint8Array(SENT_SECRET_BYTES) });
const USES: Record<string, (isPlain: boolean) => MakeTorrentOptions> = {
  shared: () => ({}),
  watched: () => ({ isWatched: true }),
  sent: (isPlain) => ({ sent, isUpdate: !isPlain }),
};

for (const [use, optionsOf] of Object.entries(USES)) {
  test(`a ${use} folder has the torrents and manifests of 0.6.0, also after an upgrade at any version`, async () => {
    const version = fc.record({
      changes: fc.array(change, { maxLength: 6 }),
      isPlain: fc.constantFrom(false, false, false, false, true),
    });
    const history = fc.tuple(
      fc.array(change, { minLength: 20, maxLength: 30 }),
      fc.array(version, { minLength: 6, maxLength: 6 }),
    );
    let padded = 0;
    for (const [first, versions] of await fc.sample(history, { numRuns: RUNS, seed: 80 })) {
      const tree = new Tree();
      for (const each of first) tree.apply(each);
      const [formerRecords, presentRecords] = [temporaryFolder(), temporaryFolder()];
      for (const { changes, isPlain } of versions) {
        for (const each of changes) tree.apply(each);
        const options = optionsOf(isPlain);
        const inherited = temporaryFolder();
        cpSync(formerRecords, inherited, { recursive: true });
        const expected = await hashed(former, tree.path, formerRecords, options);
        for (const records of [presentRecords, inherited]) {
          assert.deepEqual(await hashed(present, tree.path, records, options), expected);
        }
        const { files } = readMetainfo(expected.bytes.torrent).info;
        if (files.some((index) => isAddedPad(files, index))) padded++;
      }
      const again = await hashed(present, tree.path, formerRecords, optionsOf(false));
      assert.equal(again.hasRead, false, 'the record of 0.6.0 saves the hashing');
    }
    assert.equal(padded > 0, use !== 'shared');
  });
}

/** Returns the rows of a finished download. Times and identities are replaced by their names if they are the file's. */
async function rowsOfDownload(t: TestContext, modules: Modules) {
  const entries = Array.from({ length: 150 }, (_, index) => [
    `é/${index}`,
    noise(index % 9 === 0 ? 0 : 20 * index, index),
  ]);
  const copy = new modules.TestCopy(t, { ...Object.fromEntries(entries), large: noise(200_000) });
  await copy.begin({ purpose: 'get' });
  await copy.giveManifest();
  await copy.complete();
  await copy.close();
  const stats = ['', ...copy.files()].map((name) => statSync(copy.path(name), { bigint: true }));
  const times = new Set(stats.map(({ mtimeNs, ctimeNs }) => `${mtimeNs} ${ctimeNs}`));
  const identities = new Set(stats.flatMap(({ birthtimeNs, ino }) => [`born ${birthtimeNs}`, `inode ${ino}`]));
  using database = new DatabaseSync(join(copy.dataFolder, PEER_FILE), { readOnly: true });
  return ['FILE', 'MADE', 'CHUNK'].map((table) =>
    JSON.stringify(database.prepare(`SELECT * FROM ${table} ORDER BY 1, 2`).all())
      .replace(/"owner":"[0-9a-f]{24}"/g, '"owner":"RANDOM"')
      .replace(/\d{19} \d{19}/g, (text) => (times.has(text) ? 'TIMES' : text))
      .replace(/(born|inode) \d+/g, (text, word) => (identities.has(text) ? `${word} NUMBER` : text)),
  );
}

test('a download has the rows that it has with 0.6.0', async (t) => {
  const rows = await rowsOfDownload(t, present);
  assert.deepEqual(rows, await rowsOfDownload(t, former));
  assert.match(rows.join('\n'), /200000 TIMES.*\n.*NUMBER.*\n.*"offset":65536/);
});

test('the state that 0.6.0 has stored for the file of a URL counts as unchanged', () => {
  const path = join(temporaryFolder(), 'file');
  writeFileSync(path, 'bytes');
  const json = JSON.stringify(former.fileStateAt(path));
  assert.equal(JSON.stringify(present.fileStateAt(path)), json);
  assert.ok(isSameStored(JSON.parse(json), present.fileStateAt(path)));
  assert.deepEqual(parsedState(JSON.parse(json)), stateOf(statSync(path, { bigint: true })));
  writeFileSync(path, 'other bytes');
  assert.ok(!isSameStored(JSON.parse(json), present.fileStateAt(path)));
});
