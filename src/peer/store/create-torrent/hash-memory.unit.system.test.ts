import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { serialize } from 'node:v8';
import * as fc from 'fast-check';
import { outsideRuns } from '../../../bittorrent/files/file-runs.ts';
import { SENT_SECRET_BYTES } from '../../../bittorrent/metainfo.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TestClock } from '../../../runtime/testing/test-clock.ts';
import { parseManifest } from '../../base/manifest/parse-manifest.ts';
import { chunksOf } from '../../base/manifest/testing/test-data.ts';
import { storedState } from '../../disk/stored-state.ts';
import { foundAt } from '../../disk/tree/found-files.ts';
import { readMetainfo } from '../base/local-metainfo.ts';
import { inProcessScope } from '../testing/in-process-machine.ts';
import { HashMemory, KEPT_MS } from './hash-memory.ts';
import { decodeRecord, ENDING } from './hash-record.ts';
import { type MakeTorrentOptions, makeTorrent } from './make-torrent.ts';
import { FORMER_ENDING } from './migrations/v3-record.ts';
import { findSource } from './source-files.ts';
import { type Hashed, planTorrent } from './torrent-plan.ts';

const PIECE = 1 << 18;
const MANY_FILES = 1_000;
const OLD = new Date('2020-01-01');

/**
 * A folder with the files a, b and c, whose ends lie within pieces. The clock is a minute ahead, so they are not
 * recent.
 */
function stage(t: TestContext) {
  const path = join(temporaryFolder(), 'shared');
  const records = join(temporaryFolder(), 'hashes');
  mkdirSync(path);
  const write = (name: string, length = 2.25 * PIECE) => {
    writeFileSync(join(path, name), randomBytes(length));
    utimesSync(join(path, name), OLD, OLD);
  };
  for (const name of ['a', 'b', 'c']) write(name);
  const clock = new TestClock();
  clock.epochMs += 60_000;
  const scope = inProcessScope({ clock });
  t.after(() => scope.close());
  /**
   * Creates the torrent as a new process would, and returns it with the pieces that were remembered and the files that
   * were not.
   */
  const share = async (options: MakeTorrentOptions = {}) => {
    const memory = new HashMemory(records, scope);
    let reads = false;
    const onProgress = () => {
      reads = true;
    };
    const choices = { pieceLength: PIECE, onProgress, ...options, memory, scope };
    const earlier = await memory.recall(path, options.isWatched ? 'watched' : options.sent ? 'sent' : 'shared');
    const { known, unchanged, layout } = planTorrent(await findSource(path, { scope }), earlier, {
      ...choices,
      keepsPieces: options.isWatched || options.isUpdate,
    });
    const { metainfo, manifest } = await makeTorrent(path, choices);
    const cut = outsideRuns(unchanged, layout.files.length);
    // The clock of the file system must move before the next change.
    await pause(20);
    return { metainfo, manifest, known: known.join(''), cut, reads };
  };
  const fresh = async (options: MakeTorrentOptions = {}) =>
    makeTorrent(path, { pieceLength: PIECE, scope, ...options });
  return { path, records, scope, clock, write, share, fresh };
}

/** Returns a record as release 0.4.0 wrote it. */
function withoutPadNames({ files, ...rest }: Hashed): Buffer {
  const { table } = files;
  const sorted = [...table.stored()].sort((one, other) => (table.textOf(one) < table.textOf(other) ? -1 : 1));
  const rows = sorted.map((index) => {
    const { path, length, executable, mode, mtimeUs, state, isSettled } = foundAt(files, index);
    const { changed, inode } = storedState(state);
    return [path, length, executable, mode, mtimeUs, changed, inode, isSettled];
  });
  const order = Int32Array.from(table, ({ kind, length }, index) => (kind === 'pad' ? -length : sorted.indexOf(index)));
  const bytes = serialize({ ...rest, batches: [JSON.stringify(rows)], order });
  return Buffer.concat([hash('sha1', bytes, 'buffer'), bytes]);
}

test('an unchanged folder is not read again, whatever else its torrent says', async (t) => {
  const { share } = stage(t);
  const first = await share();
  assert.deepEqual(await share(), { ...first, known: '1111111', cut: [], reads: false });
  assert.equal((await share({ isPrivate: true, trackers: [['udp://a:1']] })).reads, false);
});

test('after a change, only the pieces and files that it may affect are read, and torrent and manifest are right', async (t) => {
  const { path, write, share, fresh } = stage(t);
  await share();
  const changes: [what: string, change: () => void, known: string, cut: number[], options?: MakeTorrentOptions][] = [
    ['an edit that keeps size and time', () => write('b'), '1100011', [1]],
    ['a file at the end', () => write('d', 10), '1111110', [3]],
    ['the last file removed', () => rmSync(join(path, 'd')), '1111110', []],
    ['a file in the middle', () => write('bb', 10), '1111000', [2]],
    ['a file in the place of another', () => renameSync(join(path, 'c'), join(path, 'a')), '00010', [0]],
    ['a longer first file', () => write('a', 3 * PIECE), '000000', [0]],
    ['other pieces', () => {}, '000', [], { pieceLength: 2 * PIECE }],
  ];
  for (const [what, change, known, cut, options] of changes) {
    change();
    const again = await share(options);
    const { metainfo, manifest } = await fresh(options);
    assert.deepEqual(again, { metainfo, manifest, known, cut, reads: true }, what);
  }
});

test('later versions of a watched folder read only the pieces of what has changed, and a restart changes nothing', async (t) => {
  const { path, write, share, fresh } = stage(t);
  const watched = { isWatched: true, pieceLength: PIECE / 8 };
  write('a-note', 100);
  write('b-note', 200);
  write('c', 4 * PIECE);
  await share();
  write('b-note', 300);
  assert.deepEqual((await share(watched)).metainfo, (await fresh(watched)).metainfo);
  const changes: [change: () => void, entries: string, unknownPieces: number][] = [
    [() => write('a-note', 150), 'a .pad/100 b b-note c a-note', 2],
    [() => write('a-note', 50), 'a .pad/100 b b-note c a-note', 1],
    [() => write('0', 10), 'a .pad/100 b b-note c a-note 0', 1],
    [() => renameSync(join(path, 'b-note'), join(path, 'z')), 'a .pad/100 b z c a-note 0', 1],
    [() => write('a-note', 60), 'a .pad/100 b z c 0 a-note', 1],
    [() => rmSync(join(path, 'b')), 'a .pad/100 z c 0 a-note', 1],
    [() => rmSync(join(path, 'a')), '.pad/100 z c 0 a-note', 0],
  ];
  for (const [change, entries, unknownPieces] of changes) {
    change();
    const { metainfo, manifest, known } = await share(watched);
    const { info } = readMetainfo(metainfo);
    const names = [...info.files].map((file) => file.path.slice(1).join('/'));
    assert.deepEqual([names.join(' '), known.replaceAll('1', '').length], [entries, unknownPieces]);
    const data = [...info.files].map(({ kind, length }, i) =>
      kind === 'pad' ? Buffer.alloc(length) : readFileSync(join(path, names[i])),
    );
    const whole = Buffer.concat(data);
    const pieces = Array.from(known, (_, i) =>
      hash('sha1', whole.subarray(i * info.pieceLength, (i + 1) * info.pieceLength)),
    );
    assert.equal(Buffer.from(info.pieceHashes).toString('hex'), pieces.join(''), entries);
    const chunks = data.flatMap((bytes, i) =>
      info.files.at(i).kind === 'pad' ? [] : chunksOf(bytes).map((each) => each.hash),
    );
    assert.deepEqual([...parseManifest(manifest, info).chunks.hashes], chunks, entries);
    assert.deepEqual((await share()).metainfo, (await fresh()).metainfo, entries);
    const again = await share(watched);
    assert.deepEqual([again.metainfo, again.manifest, again.reads], [metainfo, manifest, false], entries);
  }
});

test('a sent update keeps its pieces, the same files keep their sha1, and a plain send of a change is sorted', async (t) => {
  const { write, share, fresh } = stage(t);
  const plain = { sent: () => ({ from: 'me', secret: new Uint8Array(SENT_SECRET_BYTES) }), pieceLength: PIECE / 8 };
  const update = { ...plain, isUpdate: true };
  write('a-note', 100);
  await share(plain);
  write('a-note', 150);
  const { metainfo, known } = await share(update);
  assert.equal(known.replaceAll('1', '').length, 2);
  assert.deepEqual((await share()).metainfo, (await fresh()).metainfo);
  for (const options of [update, plain]) assert.deepEqual((await share(options)).metainfo, metainfo);
  write('a-note', 200);
  assert.deepEqual((await share(plain)).metainfo, (await fresh(plain)).metainfo);
});

test('pad files have distinct names, which survive a restart; a record without them gets them in order', async (t) => {
  const { path, records, write, share } = stage(t);
  const watched = { isWatched: true, pieceLength: PIECE / 8 };
  const pads = async () => {
    const { files } = readMetainfo((await share(watched)).metainfo).info;
    return [...files].flatMap(({ kind, path }) => (kind === 'pad' ? path[2] : []));
  };
  for (const name of ['a-note', 'b-note']) write(name, 100);
  await share(watched);
  rmSync(join(path, 'b-note'));
  assert.deepEqual(await pads(), ['100']);
  rmSync(join(path, 'a-note'));
  assert.deepEqual(await pads(), ['100-2', '100']);
  assert.deepEqual(await pads(), ['100-2', '100']);

  const file = join(records, readdirSync(records)[0]);
  writeFileSync(file.replace(ENDING, FORMER_ENDING), withoutPadNames(decodeRecord(readFileSync(file))!));
  assert.deepEqual(await pads(), ['100', '100-2']);
  assert.equal((await share(watched)).reads, false);

  mkdirSync(join(path, '.pad'));
  write('.pad/100', 5);
  assert.deepEqual(await pads(), ['100-3', '100-2']);
});

test('a running watcher makes the same versions as one that restarts for each', async (t) => {
  const { path, records, scope, write } = stage(t);
  const nameOf = (number: number) => `file-${number}`;
  for (let number = 0; number < MANY_FILES; number++) write(nameOf(number), number % 7 === 0 ? 0 : number);
  const running = new HashMemory(`${records}-running`, scope);
  const change = fc.tuple(fc.nat(MANY_FILES + 200), fc.constantFrom(-1, 0, 1, 100, 40_000), fc.boolean());
  for (const changes of await fc.sample(fc.array(change, { maxLength: 4 }), { numRuns: 12, seed: 1 })) {
    for (const [number, length, isExecutable] of changes) {
      rmSync(join(path, nameOf(number)), { force: true });
      if (length >= 0) write(nameOf(number), length);
      if (length >= 0 && isExecutable) chmodSync(join(path, nameOf(number)), 0o755);
    }
    await pause(20);
    const options = { isWatched: true, scope, source: await findSource(path, { scope }) };
    const spliced = await makeTorrent(path, { ...options, memory: running });
    assert.deepEqual(spliced, await makeTorrent(path, { ...options, memory: new HashMemory(records, scope) }));
    parseManifest(spliced.manifest, readMetainfo(spliced.metainfo).info);
  }
});

test('a watcher that saves the same files again writes no record, and still restarts with the same version', async (t) => {
  const { path, records, scope, write, share } = stage(t);
  const memory = new HashMemory(records, scope);
  const publish = async (name: string, length?: number) => {
    write(name, length);
    await pause(20);
    const { metainfo } = await makeTorrent(path, { isWatched: true, pieceLength: PIECE / 8, memory, scope });
    return { metainfo, record: readFileSync(join(records, readdirSync(records)[0])) };
  };
  await publish('0-note', 10);
  const moved = await publish('0-note', 20);
  await publish('b');
  const last = await publish('0-note', 30);
  assert.deepEqual(last.record, moved.record);
  assert.deepEqual((await share({ isWatched: true })).metainfo, last.metainfo);
  rmSync(records, { recursive: true });
  assert.deepEqual((await share({ isWatched: true })).metainfo, (await share()).metainfo);
});

test('a file is not remembered if another change could still get the same time', async (t) => {
  const { path, clock, share } = stage(t);
  clock.epochMs = Math.floor(statSync(join(path, 'a')).ctimeMs) + 1;
  await share();
  clock.tick(60_000);
  assert.equal((await share()).known, '0000000');
});

test('a damaged record is ignored, and a folder that cannot be written does no harm', async (t) => {
  const { records, share } = stage(t);
  const first = await share();
  const record = join(records, readdirSync(records)[0]);
  const bytes = readFileSync(record);
  bytes[bytes.indexOf(readMetainfo(first.metainfo).info.pieceHashes)] ^= 1;
  writeFileSync(record, bytes);
  assert.deepEqual(await share(), { ...first, known: '0000000', reads: true });
  rmSync(records, { recursive: true });
  writeFileSync(records, '');
  assert.deepEqual((await share()).metainfo, first.metainfo);
});

test('records that are not used any more are deleted, and nothing else', async (t) => {
  const { records, share } = stage(t);
  mkdirSync(records);
  const unused = `${'a'.repeat(40)}.v2`;
  const newer = `${'a'.repeat(40)}.v5`;
  for (const name of [unused, newer, 'notes.v2']) {
    writeFileSync(join(records, name), '');
    utimesSync(join(records, name), OLD, new Date(Date.now() - KEPT_MS - 1_000));
  }
  await share();
  const left = readdirSync(records);
  assert.deepEqual([left.length, left.includes(unused)], [3, false]);
});
