import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENT_COMPLETED, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { MANY_CONTENTS } from '../base/sizes.ts';
import { DEFAULT_LIMITS, FORGET_AFTER_SECONDS } from '../swarms/swarm-table.ts';
import { TestMaster } from '../testing/test-master.ts';
import { DROP, WAIT } from './peer-info-sender.ts';

const INTERVAL = 40;
const NAME = new TextEncoder().encode('a name');

/** Gives a master this many contents with one peer each, and then three empty ones: a blank one, a named one and a downloaded one. */
async function withEmptyContents(others: number, swarms = DEFAULT_LIMITS.swarms) {
  const master = new TestMaster({ intervalSeconds: INTERVAL, limits: { ...DEFAULT_LIMITS, swarms } });
  await master.announceAll(others);
  for (const [at, fields] of [{}, { name: NAME }, { event: EVENT_COMPLETED, left: 0 }].entries()) {
    master.announce(0, others + at, fields);
    master.announce(0, others + at, { event: EVENT_STOPPED });
  }
  await master.settle();
  const emptyAfter = async (seconds: number) => {
    master.second = seconds;
    await master.sweep();
    return master.state.table.swarms.size - others;
  };
  return { master, emptyAfter };
}

test('a small tracker keeps its empty contents for a day, also if its memory is low', async () => {
  const { master, emptyAfter } = await withEmptyContents(0);
  master.memory = 'low';
  assert.equal(await emptyAfter(FORGET_AFTER_SECONDS - 1), 3);
  assert.equal(await emptyAfter(FORGET_AFTER_SECONDS), 0);
});

test('a large tracker forgets an empty content soon, unless it has a name or downloads', async () => {
  const { emptyAfter } = await withEmptyContents(MANY_CONTENTS);
  assert.equal(await emptyAfter(INTERVAL / 4 - 1), 3);
  assert.equal(await emptyAfter(INTERVAL / 4), 2);
  assert.equal(await emptyAfter(INTERVAL), 2);
});

test('a table gives up all empty contents before it is full', async () => {
  const { master, emptyAfter } = await withEmptyContents(1_000, 35_000);
  assert.equal(master.announce(1, 5_000), WAIT);
  master.announce(1, 5_000, { event: EVENT_STOPPED });
  assert.equal(await emptyAfter(0), 0);
});

test('low memory gives up empty contents, and full memory makes only new peers wait', async () => {
  const { master, emptyAfter } = await withEmptyContents(MANY_CONTENTS);
  master.memory = 'low';
  assert.equal(await emptyAfter(0), 0);
  assert.equal(master.announce(1, 0), WAIT);
  master.memory = 'full';
  assert.equal(master.announce(2, 0), DROP);
  assert.equal(master.announce(3, 3, { left: 0 }), WAIT);
  assert.equal(master.announce(4, 4, { event: EVENT_STOPPED }), WAIT);
});

test('a pass over the swarms finds every silent peer, and removes them in few batches', async () => {
  const master = new TestMaster({ intervalSeconds: 1_800, sweepTurns: 1_800 });
  await master.sweep();
  master.second = 10;
  await master.announceAll(5_000);
  let batches = 0;
  master.onCommit = () => batches++;
  master.second = 10 + 2 * 1_800 + 1;
  await master.sweep();
  assert.equal(master.state.table.peers, 0);
  assert.ok(batches <= 31, `${batches} batches`);
});
