import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { Random } from '../../../runtime/testing/random.ts';
import { ServedState } from '../../state/served-state.ts';
import { SwarmTable } from '../../swarms/swarm-table.ts';
import { TableMemory } from '../../swarms/table-memory.ts';
import { Churn, ChurnReader } from './testing/churn.ts';

/** Lets the writer run between any two steps of a reader. */
function interleaved(seed: number, isProtected: boolean): ChurnReader {
  const churn = new Churn(seed);
  const reader = new ChurnReader(churn.state.table.memory.buffers, seed);
  const random = new Random(seed);
  const store = reader.state.table.peers4;
  for (const name of ['startOf', 'countOf', 'seedersOf', 'equals']) {
    const read = store[name].bind(store);
    store[name] = (...parameters) => {
      const result = read(...parameters);
      if (random.chance(0.03)) for (let steps = random.integer(1, 100); steps > 0; steps--) churn.step();
      return result;
    };
  }
  for (; reader.used < 3_000; churn.step()) reader.answer(isProtected);
  return reader;
}

for (const seed of [1, 2, 3]) {
  test(`replies hold only peers of their swarm while swarms grow, shrink, move and expire (seed ${seed})`, () => {
    assert.equal(interleaved(seed, true).wrong, 0);
  });

  test(`without the stamps, some are wrong (seed ${seed})`, () => {
    assert.ok(interleaved(seed, false).wrong > 0);
  });
}

test('the same holds for real threads', async () => {
  const churn = new Churn(4);
  const running = new Int32Array(new SharedArrayBuffer(4)).fill(2);
  const { buffers } = churn.state.table.memory;
  const results = [5, 6].map((seed) => {
    const workerData = { buffers, seed, replies: 20_000, running };
    return once(new Worker(new URL('./testing/churn-thread.ts', import.meta.url), { workerData }), 'message');
  });
  let hasFailed = false;
  Promise.all(results).catch(() => {
    hasFailed = true;
  });
  for (; Atomics.load(running, 0) > 0 && !hasFailed; await nextTurn()) for (let i = 0; i < 10_000; i++) churn.step();
  assert.deepEqual(await Promise.all(results), [[0], [0]]);
});

test('a reader finds what the writer has added after all arrays have grown', () => {
  const { table } = new ServedState(new SwarmTable());
  const memory = new TableMemory(table.memory.buffers);
  const read = new ServedState(new SwarmTable(undefined, memory)).table;
  memory.beginReading();
  const hashOf = (key: number) => Int32Array.of(key % 2 === 0 ? 0 : key, 0, 0, 0, 0);
  const addressOf = (key: number) => Uint16Array.of(10, key >> 16, key);
  const keys = 600_000;
  for (let key = 0; key < keys; key++) {
    table.announce(table.open(hashOf(key), 0, 1), table.peers4, addressOf(key), 0, true, false, 1);
  }
  assert.ok(!memory.stamps.isIntact(2));
  table.memory.stamps.publish();
  memory.beginReading();
  for (let key = 0; key < keys; key += 97) {
    const swarm = read.swarms.find(hashOf(key), 0);
    assert.equal(read.peers4.find(swarm, addressOf(key), 0), key % 2 === 0 ? key / 2 : 0);
    assert.ok(memory.stamps.isIntact(hashOf(key)[0]));
  }
});
