import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COUNTER } from '../base/counters.ts';
import { MANY_PEERS } from '../base/sizes.ts';
import { ClusterClock } from '../state/cluster-clock.ts';
import { TrackerState } from '../state/tracker-state.ts';
import { TestMaster } from '../testing/test-master.ts';
import { Lifetimes } from './lifetimes.ts';
import { LogGroups } from './log-group.ts';
import { ANSWER, LOGGED_RENEWAL_INTERVALS, WAIT } from './peer-info-sender.ts';
import { RenewalFeed } from './renewal-feed.ts';

const INTERVAL = 40;
const MANY = MANY_PEERS + 1;

async function withPeers(peers: number) {
  const master = new TestMaster({ intervalSeconds: INTERVAL });
  const log = master.slaveLog;
  const slave = new TrackerState(new ClusterClock(() => master.second * 1000));
  new Lifetimes({ log, state: slave, groups: new LogGroups(log, slave.clock), intervalSeconds: INTERVAL });
  new RenewalFeed(log, slave);
  master.onCommit = (batch) => slave.apply(0n, batch);
  await master.sweep();
  master.second++;
  await master.announceAll(peers);
  const renewAll = () => {
    master.second += INTERVAL;
    return master.announceAll(peers);
  };
  return { master, slave, renewAll, logged: () => master.counters[COUNTER.touchesLogged] };
}

function timesIn({ table }: TrackerState): Set<number> {
  return new Set(Array.from({ length: table.swarms.limit }, (_, swarm) => table.peers4.seenOf(swarm, 0)));
}

test('a large tracker logs one renewal of each peer in 48 intervals, evenly spread, and no reply waits', async () => {
  const { master, renewAll, logged } = await withPeers(MANY);
  for (let round = 0; round < LOGGED_RENEWAL_INTERVALS; round++) {
    const before = logged();
    assert.deepEqual(await renewAll(), new Map([[ANSWER, MANY]]));
    assert.ok(logged() - before < (1.3 * MANY) / LOGGED_RENEWAL_INTERVALS);
  }
  assert.equal(logged(), MANY);
  await master.sweep();
  assert.equal(master.state.table.peers, MANY);
});

test('a slave learns the renewals, and its state hash is the same even if it misses them', async () => {
  const { master, slave, renewAll } = await withPeers(MANY);
  await renewAll();
  assert.deepEqual(timesIn(slave), new Set([master.second]));
  master.slaveLog.connected = false;
  await renewAll();
  assert.equal(timesIn(slave).size, 2);
  assert.equal(slave.stateHash, master.state.stateHash);
});

test('a new master commits the first renewal of each peer before it replies, and no later one', async () => {
  const { master, renewAll } = await withPeers(MANY);
  master.log.setMaster('slave');
  master.log.setMaster('master');
  await master.sweep();
  assert.deepEqual(await renewAll(), new Map([[WAIT, MANY]]));
  assert.deepEqual(await renewAll(), new Map([[ANSWER, MANY]]));
});

test('a small tracker logs every renewal, so that its tables show it', async () => {
  const { renewAll, logged } = await withPeers(100);
  assert.deepEqual(await renewAll(), new Map([[ANSWER, 100]]));
  assert.equal(logged(), 100);
});
