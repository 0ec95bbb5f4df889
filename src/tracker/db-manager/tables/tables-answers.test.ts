import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { PATH_KEY_BYTES, unsignedPublication } from '../../../bittorrent/publication.ts';
import { Logger, SILENT } from '../../../runtime/logger.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { NEWEST_LEVEL } from '../../base/feature-levels.ts';
import { ADMISSION_ALLOW, BatchWriter, OP_ADMISSION_ADD, OP_ANNOUNCE } from '../../base/log/operations.ts';
import { encodeChange } from '../../base/log/private-operations.ts';
import { NEW_SITE } from '../../base/user-records.ts';
import { SPARE_CONTENTS } from './candidates.ts';
import { MAX_PREFIX_MATCHES } from './contents-by-name.ts';
import { TrackerDatabase } from './database.ts';
import { DatabaseFollower } from './database-follower.ts';
import { TablesProgress, type TablesQuestion } from './database-messages.ts';
import { LockWatch } from './lock-watch.ts';
import { COSTLY_BYTES } from './pace.ts';
import { TablesAnswers } from './tables-answers.ts';
import { announces, fromHex, HASHES, history, PEERS, toBatches } from './testing/test-tables.ts';
import type { IndexedBatch } from './visit-operations.ts';

type Question = readonly [TablesQuestion, ...unknown[]];

// Nothing is written unless somebody asks for it.
test.mock.timers.enable({ apis: ['setTimeout'] });
test.mock.method(performance, 'now', () => 0);

/** Tables that claim to have this size, and their backlog. */
function behind(stored: IndexedBatch[], unwritten: IndexedBatch[], bytes = COSTLY_BYTES) {
  const db = TrackerDatabase.open(join(temporaryFolder(), 'tracker.db'));
  db.applyBatches(stored);
  Object.defineProperty(db, 'bytes', { value: bytes });
  const progress = new TablesProgress();
  const log = { featureLevel: () => NEWEST_LEVEL, regroup() {}, hurry() {}, acknowledge() {}, trimmable() {} };
  const locks = new LockWatch(db.path, progress, new Logger(SILENT, 'tables'));
  const follower = new DatabaseFollower(db, progress, log, locks, assert.ifError);
  const answers = new TablesAnswers(db, follower, progress);
  const deliver = ({ index, batch }: IndexedBatch) => {
    follower.apply(index, batch);
    follower.delivered(index);
  };
  unwritten.forEach(deliver);
  const ask = ([question, ...parameters]: Question) => answers.ask(follower.deliveredIndex, question, parameters);
  return {
    db,
    progress,
    answers,
    ask,
    deliver,
    /** Asserts that the questions write nothing, and get the same answers after a write. */
    async compare(questions: Question[]) {
      const { appliedIndex, walBytes } = db;
      const early = await Promise.all(questions.map(ask));
      assert.deepEqual([db.appliedIndex, db.walBytes], [appliedIndex, walBytes]);
      await new Promise((resolve) => follower.flush(follower.deliveredIndex, resolve));
      assert.deepEqual(early, await Promise.all(questions.map(ask)));
    },
    [Symbol.dispose]() {
      follower.abandon();
      answers.close();
      db.close();
    },
  };
}

function entry(index: number, write: (writer: BatchWriter) => void): IndexedBatch {
  const writer = new BatchWriter(1 << 17);
  write(writer);
  return { index: BigInt(index), batch: writer.take(1_000) };
}

const sha1Of = (number: number) => number.toString(16).padStart(4, '0').padEnd(40, '1');
const named = (name: string): Question => ['contents', { name, limit: 10 }];

/** Names the contents `first`, `first + 2` and so on. */
function naming(index: number, first: number, names: string[]): IndexedBatch {
  return entry(index, (writer) => {
    for (const [i, name] of names.entries()) writer.content(fromHex(sha1Of(first + 2 * i)), 0, 1, Buffer.from(name));
  });
}

test('answers about contents are current without a write, whatever the backlog has', async () => {
  const property = fc.asyncProperty(history, fc.nat(), async (list, cut) => {
    const batches = toBatches(list);
    const stored = batches.splice(0, cut % batches.length);
    using tables = behind(stored, batches);
    await tables.compare([
      ...HASHES.map((sha1): Question => ['content', sha1, { limit: 3 }]),
      ...['a', 'Schö', 'xx'].map(named),
      ['contents', { limit: 2 }],
      ['contents', { limit: 2, after: HASHES[2] }],
      ['contentsOf', HASHES.slice(3)],
    ]);
  });
  await fc.assert(property, { numRuns: 30 });
});

const version = (index: number, number: number) =>
  entry(index, (writer) => {
    const hash = fromHex(sha1Of(number));
    writer.peer(OP_ANNOUNCE, 0, hash, 0, fromHex(PEERS[0]), 0, 0);
    writer.content(hash, 0, 1, Buffer.from(`v${number}`));
    writer.shared(hash, 0, true, unsignedPublication(new Uint8Array(PATH_KEY_BYTES), number));
  });

test('publishers and versions count although the first question came before their table', async () => {
  using tables = behind([], [announces(1, 1)]);
  await tables.compare([named('v2')]);
  tables.deliver(version(2, 2));
  await tables.compare([named('v2')]);
  const publisher = '00'.repeat(PATH_KEY_BYTES);
  assert.partialDeepStrictEqual(await tables.ask(named('v2')), { contents: [{ publisher }] });
  tables.deliver(version(3, 1));
  await tables.compare([named('v1')]);
  tables.deliver(version(4, 3));
  await tables.compare([named('v2')]);
});

test('a newer version with another name hides the older one, wherever each of them is', async () => {
  for (const [stored, unwritten] of [
    [1, 2],
    [2, 1],
  ]) {
    using tables = behind([version(1, stored)], [version(2, unwritten)]);
    await tables.compare([named('v1'), named('v2')]);
  }
});

test('a name is found in each spelling, also among very many longer ones', async () => {
  const many = Array.from({ length: MAX_PREFIX_MATCHES + 50 }, (_, i) => `film ${i}`);
  using tables = behind([naming(1, 0, many)], [naming(2, 1, ['film', 'café', 'café'.normalize('NFD'), 'cafe'])]);
  await assert.rejects(tables.ask(named('fil')), { code: 'TOO_MANY_MATCHES' });
  await tables.compare(['film', 'film 1', 'café', 'café'.normalize('NFD'), 'cafe', 'caf', 'none'].map(named));
});

test('the pages of a long list include the backlog', async () => {
  const names = new Array(2 * SPARE_CONTENTS).fill('x');
  using tables = behind([naming(1, 0, names)], [naming(2, 1, names)]);
  await tables.compare([0, 701, 1_990].map((after) => ['contents', { after: sha1Of(after), limit: 20 }]));
});

test('the tables are written if the list leaves out too much for a preview', async () => {
  const last = sha1Of(1_998);
  const allowing = entry(2, (writer) => {
    writer.admissionMode(ADMISSION_ALLOW);
    writer.admission(OP_ADMISSION_ADD, ADMISSION_ALLOW, fromHex(last));
  });
  using tables = behind([naming(1, 0, new Array(1_000).fill('x'))], [allowing]);
  const page = (await tables.ask(['contents', { limit: 5 }])) as { contents: { sha1: string }[] };
  assert.deepEqual(
    page.contents.map(({ sha1 }) => sha1),
    [last],
  );
});

test('small tables are written for any question', async () => {
  using tables = behind([], [announces(1, 10)], 1 << 20);
  await tables.ask(['contentsOf', []]);
  assert.equal(tables.db.appliedIndex, 1n);
});

test('the admission lists need a write only after they have changed', async () => {
  using tables = behind([], [entry(1, (writer) => writer.admissionMode(ADMISSION_ALLOW))]);
  const question: Question = ['admission', { list: 'allow', limit: 1 }];
  assert.partialDeepStrictEqual(await tables.ask(question), { mode: 'allow' });
  tables.deliver(announces(2, 10));
  await tables.compare([question]);
});

test('a preview tells that the tracker became private, and only current totals wait for announces', async () => {
  const site = { ...NEW_SITE, isPrivate: true };
  const change = encodeChange({ site, removeUsers: [], users: [], contents: [], totals: [], feedId: '0'.repeat(16) });
  using tables = behind([], [entry(1, (writer) => writer.encoded(change, change.length))]);
  const { answers, db, progress } = tables;
  await tables.ask(named('a'));
  assert.deepEqual([progress.privateIndex, db.appliedIndex], [1n, 0n]);
  assert.partialDeepStrictEqual(await answers.askPrivate(1n, 'site', [], false), { isPrivate: true });
  tables.deliver(announces(2, 10));
  await answers.askPrivate(2n, 'site', [], false);
  await answers.askPrivate(2n, 'users', [{ limit: 1 }], true);
  assert.equal(db.appliedIndex, 1n);
  await answers.askPrivate(2n, 'feed', [{ limit: 1 }], false);
  assert.equal(db.appliedIndex, 2n);
});
