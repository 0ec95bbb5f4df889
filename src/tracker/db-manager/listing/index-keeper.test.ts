import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { ContentsIndex, IndexQuery } from './contents-index.ts';
import { IndexKeeper, REST_FACTOR, WAIT_MS } from './index-keeper.ts';

const QUERY: IndexQuery = { search: '', sort: 'sha1', order: 'asc', after: undefined, limit: 10 };

/** Tables whose index takes `tookMs` of CPU time to build, and a clock. */
function stage(tookMs: number) {
  const source = {
    rows: 1,
    time: 0,
    applied: 1n,
    made: 0,
    tookMs,
    cpuTime: 0,
    /** Time in which the builder waits for a processor. */
    waitsMs: 0,
    /** Delays the next index until this is called. */
    finish: undefined as (() => void) | undefined,
    hold: false,
    fails: false,
    appliedIndex: () => source.applied,
    now: () => source.time,
    cpuMs: () => source.cpuTime,
    async read(index: ContentsIndex) {
      const { rows } = source;
      if (source.hold) await new Promise<void>((resolve) => (source.finish = resolve));
      source.time += source.tookMs + source.waitsMs;
      source.cpuTime += source.tookMs;
      source.made++;
      if (source.fails) throw new Error('the tables are gone');
      for (let row = 0; row < rows; row++) {
        const sha1 = row.toString(16).padStart(40, '0');
        index.add([sha1, null]);
      }
    },
  };
  /** Adds a content to the log. */
  const add = () => {
    source.rows++;
    source.applied++;
  };
  const keeper = new IndexKeeper(source);
  return { source, add, keeper, total: async () => (await keeper.query(QUERY)).total };
}

test('a fast index is rebuilt before it answers, once the rest period is over', async () => {
  const { source, add, total } = stage(5);
  assert.equal(await total(), 1);
  add();
  assert.equal(await total(), 1, 'it rests');
  source.time += REST_FACTOR * 5;
  assert.equal(await total(), 2);
  assert.equal(source.made, 2);
});

test('a busy machine does not make the index older', async () => {
  const { source, add, total } = stage(5);
  source.waitsMs = 10_000;
  assert.equal(await total(), 1);
  add();
  source.time += REST_FACTOR * 5;
  assert.equal(await total(), 2);
});

test('without a change the index is not rebuilt', async () => {
  const { source, total } = stage(5);
  for (let n = 0; n < 3; n++) {
    await total();
    source.time += 1_000_000;
  }
  assert.equal(source.made, 1);
});

test('while a slow index is rebuilt, the previous one answers', async () => {
  const { source, add, total } = stage(WAIT_MS + 1);
  assert.equal(await total(), 1);
  add();
  source.time += REST_FACTOR * (WAIT_MS + 1);
  source.hold = true;
  assert.deepEqual(await Promise.all([total(), total()]), [1, 1]);
  source.finish!();
  await turn();
  assert.equal(await total(), 2);
  assert.equal(source.made, 2, 'both asked for the same one');
});

test('each answer names the last log entry that it includes, so that the caller knows when to ask again', async () => {
  const { source, add, keeper } = stage(WAIT_MS + 1);
  const included = async () => (await keeper.query(QUERY)).appliedIndex;
  assert.equal(await included(), 1n);
  add();
  assert.equal(await included(), 1n, 'while it rests');
  source.time += REST_FACTOR * (WAIT_MS + 1);
  source.hold = true;
  assert.equal(await included(), 1n, 'while the next index is built');
  add();
  source.finish!();
  await turn();
  assert.equal(await included(), 2n, 'a change during the build may be missing');
});

test('concurrent first queries share one index', async () => {
  const { source, total } = stage(1_000);
  assert.deepEqual(await Promise.all([total(), total(), total()]), [1, 1, 1]);
  assert.equal(source.made, 1);
});

test('a failed build is reported, and the next query tries again', async () => {
  const { source, total } = stage(5);
  source.fails = true;
  await assert.rejects(total(), /the tables are gone/);
  source.fails = false;
  assert.equal(await total(), 1);
});

test('an impatient query gets the part that is read so far, and others wait for the whole', async () => {
  const rest = Promise.withResolvers<void>();
  const keeper = new IndexKeeper({
    ...stage(0).source,
    async read(index) {
      index.add(['1'.repeat(40), null]);
      await rest.promise;
      index.add(['2'.repeat(40), null]);
    },
  });
  const patient = keeper.query(QUERY);
  assert.partialDeepStrictEqual(await keeper.query(QUERY, { patienceMs: 0 }), { total: 1, isPartial: true });
  rest.resolve();
  assert.partialDeepStrictEqual(await patient, { total: 2, isPartial: false });
});

test('an index ages only while the tables differ from it', async () => {
  const { keeper, add } = stage(5);
  const timeAt = async (tablesTimeMs: number) => (await keeper.query(QUERY, { tablesTimeMs })).timeMs;
  assert.deepEqual([await timeAt(100), await timeAt(200)], [100, 200]);
  add();
  assert.equal(await timeAt(300), 200);
});
