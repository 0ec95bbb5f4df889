import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { DAY_MS } from '../../base/catalogue.ts';
import { encodeCatalogue } from '../../base/log/catalogue-operations.ts';
import { FLAG_COMPLETED, FLAG_FINISHED, OP_ADMISSION_ADD, OP_ANNOUNCE } from '../../base/log/operations.ts';
import { ClusterClock } from '../../state/cluster-clock.ts';
import { TrackerState } from '../../state/tracker-state.ts';
import { SwarmTable } from '../../swarms/swarm-table.ts';
import { loadState } from '../loading/load-state.ts';
import { ContentsReader } from '../tables/contents-reader.ts';
import { TrackerDatabase } from '../tables/database.ts';
import { fromHex, HASHES, PEERS, toBatches } from '../tables/testing/test-tables.ts';
import { CatalogueReader } from './catalogue-reader.ts';

const newState = () => new TrackerState(new ClusterClock(), new SwarmTable({ swarms: 64, peers4: 64, peers6: 16 }));
const SECOND = 'e'.repeat(39);
const ALL = { state: 'all', sort: 'name', order: 'asc', offset: 0, limit: 100 };

const logged = (operation, bytes) => (writer) => {
  const encoded = encodeCatalogue(operation, bytes);
  writer.encoded(encoded, encoded.length);
};
/** Each byte of a file is the number of its draft. A file has one part of two bytes, or two. */
const part = (draft) => logged({ type: 'part', draft, at: 0 }, Uint8Array.of(draft, draft));
const publish = (sha1, draft, at, day) => {
  const number = HASHES.indexOf(sha1);
  const sha256 = number % 2 === 0 ? null : `${SECOND}${number}${'0'.repeat(24)}`;
  const facts = { sha1, sha256, name: `é${number}`.repeat(99), size: 5, comment: null, trackers: [], webSeeds: [] };
  const torrent = { ...facts, bytes: at + 2, trackersAt: 1, digest: String(draft).padStart(16, '0') };
  return logged({ type: 'publish', draft, at, torrent, unixMs: day * DAY_MS }, Uint8Array.of(draft, draft));
};

const sha1 = fc.constantFrom(...HASHES.slice(0, 3));
const peer = fc.constantFrom(...PEERS.slice(0, 2)).map(fromHex);
const draft = fc.integer({ min: 1, max: 2 });
const day = fc.integer({ min: 1, max: 3 });
const onSwarm = (write) =>
  fc.tuple(sha1, peer).map(
    ([h, p]) =>
      (writer) =>
        write(writer, fromHex(h), p),
  );
const operation = fc.oneof(
  draft.map(part),
  fc.tuple(sha1, draft, fc.constantFrom(0, 2), day).map((values) => publish(...values)),
  sha1.map((each) => logged({ type: 'retire', sha1: each, unixMs: 1 })),
  day.map((each) => logged({ type: 'day', day: each })),
  fc.subarray(['udp://a:1/announce']).map((urls) => logged({ type: 'announce-urls', urls })),
  fc.nat(2).map((mode) => (writer) => writer.admissionMode(mode)),
  onSwarm((w, h) => w.admission(OP_ADMISSION_ADD, 2, h)),
  onSwarm((w, h) => w.forget(h, 0)),
  onSwarm((w, h) => w.content(h, 0, 1, Buffer.from('a false name'))),
  { weight: 3, arbitrary: onSwarm((w, h, p) => w.peer(OP_ANNOUNCE, 0, h, 0, p, 0, 1)) },
  onSwarm((w, h, p) => w.peer(OP_ANNOUNCE, FLAG_COMPLETED, h, 0, p, 0, 0)),
  onSwarm((w, h, p) => w.peer(OP_ANNOUNCE, FLAG_FINISHED, h, 0, p, 0, 0)),
  onSwarm((w, h, p) => w.stop(FLAG_FINISHED, h, 0, p, 0)),
);

/** Applies each operation in memory, and notes which downloads happen while their torrent is published. */
function expectedOf(batches) {
  const state = newState();
  const days = new Map();
  for (const { index, batch } of batches) {
    const before = state.downloads;
    state.apply(index, batch);
    const counted = batch.subarray(18, 38).toHex();
    if (state.downloads === before || !state.catalogue.has(counted)) continue;
    const key = `${counted} ${state.catalogue.head.day}`;
    days.set(key, (days.get(key) ?? 0) + 1);
  }
  return { state, days };
}

function assertTablesShow(path, { state, days }) {
  const loaded = newState();
  loadState(path, loaded);
  assert.equal(loaded.stateHash, state.stateHash);
  using db = new DatabaseSync(path, { readOnly: true });
  const reader = new CatalogueReader(db);
  const rows = reader.downloads({ limit: 100 });
  assert.deepEqual(new Map(rows.map((row) => [`${row.sha1} ${row.day}`, row.downloads])), days);
  const wordsOf = (hex) => new Int32Array(fromHex(hex).buffer);
  for (const entry of reader.list(ALL).entries) {
    assert.equal(entry.retiredAt === null, state.catalogue.has(entry.sha1));
    const own = rows.filter((row) => row.sha1 === entry.sha1);
    assert.equal(
      entry.downloads,
      own.reduce((sum, row) => sum + row.downloads, 0),
    );
    const isServed = entry.retiredAt === null && state.admission.admits(wordsOf(entry.sha1), 0);
    const file = [0, 2].flatMap((at) => [...(reader.part(entry.sha1, at)?.bytes ?? [])]);
    assert.deepEqual(file, isServed ? Array(entry.bytes).fill(Number(entry.digest)) : []);
    if (entry.sha256) assert.equal(loaded.admission.isPublished(wordsOf(entry.sha256), 0), entry.retiredAt === null);
  }
  const contents = ContentsReader.open(path, Number);
  const listed = contents.contents({ limit: 100 }).contents;
  contents.close();
  const served = HASHES.filter((each) => state.findServed(wordsOf(each), 0) >= 0);
  assert.deepEqual(
    listed.map((each) => each.sha1),
    served.toSorted(),
  );
  for (const each of listed) if (state.catalogue.has(each.sha1)) assert.match(each.name, /^(é\d){85}$/);
}

test('the tables, their snapshot and the memory agree on the catalogue, its files and its counts', async () => {
  const folder = temporaryFolder();
  const receiver = TrackerDatabase.open(join(folder, 'receiver.db'));
  let run = 0;
  await fc.assert(
    fc.property(fc.array(operation, { minLength: 1, maxLength: 80, size: 'max' }), fc.nat(80), (writes, cut) => {
      const batches = toBatches(writes.map((write) => [1, [write]]));
      const path = join(folder, `${run++}.db`);
      const tables = TrackerDatabase.open(path);
      tables.applyBatches(batches.slice(0, cut));
      tables.applyBatches(batches.slice(cut));
      const expected = expectedOf(batches);
      assertTablesShow(path, expected);
      receiver.restore(tables.snapshot(`${path}.copy`), `${path}.copy`);
      tables.close();
      assertTablesShow(receiver.path, expected);
    }),
    { numRuns: 40 },
  );
  receiver.close();
});

test('the state hash tells torrents, their files and the stated URLs apart', () => {
  const [one, other] = HASHES;
  const histories = [
    [],
    [publish(one, 1, 0, 1)],
    [publish(one, 2, 0, 1)],
    [publish(other, 1, 0, 1)],
    [publish(one, 1, 0, 1), logged({ type: 'retire', sha1: one, unixMs: 1 })],
    [logged({ type: 'announce-urls', urls: ['udp://a:1/announce'] })],
  ];
  const hashes = histories.map((writes) => expectedOf(toBatches([[1, writes]])).state.stateHash);
  assert.equal(new Set(hashes).size, histories.length);
});

test('torrent files do not make the tables count as costly to write', () => {
  const tables = TrackerDatabase.open(join(temporaryFolder(), 'tracker.db'));
  const parts = Array.from({ length: 20 }, (_, i) =>
    logged({ type: 'part', draft: 1, at: i * 1e5 }, new Uint8Array(1e5)),
  );
  tables.applyBatches(toBatches(parts.map((each) => [1, [each]])));
  tables.close();
  assert.ok(tables.bytes < 200_000, String(tables.bytes));
});
