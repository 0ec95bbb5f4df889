import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENT_COMPLETED, EVENT_NONE, EVENT_STARTED, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { MAX_RECENT_DOWNLOADS, RecentDownloads } from '../state/recent-downloads.ts';
import { TestCluster } from '../testing/test-cluster.ts';

const ID = new Uint8Array(20).fill(1);
const LEECH = { event: EVENT_STARTED, left: 9n };
const done = (event) => ({ event, left: 0n });
const REGULAR = done(EVENT_NONE);
const COMPLETED = done(EVENT_COMPLETED);
const STARTED = done(EVENT_STARTED);
const STOPPED = done(EVENT_STOPPED);

function client(cluster, peerId = ID) {
  let transaction = 0;
  const send = (fields) => cluster.master.socket.arrive(cluster.announce(++transaction, { peerId, ...fields }));
  const say = async (...announces) => {
    for (const fields of announces) {
      send(fields);
      await cluster.settle();
    }
  };
  return { send, say };
}

const countsOf = (cluster) => cluster.instances.map(({ state }) => state.downloads);

for (const [what, announces, downloads] of [
  ['completes', [LEECH, COMPLETED, STOPPED], 1],
  ['only says that it stops, as aria2 does', [LEECH, STOPPED], 1],
  ['has nothing left in a regular announce', [LEECH, REGULAR, COMPLETED], 1],
  ['restarts as a seeder', [LEECH, STARTED], 1],
  ['tells another announce URL after it has stopped', [LEECH, COMPLETED, STOPPED, COMPLETED], 1],
  ['fetches the metadata first', [STARTED, COMPLETED, STOPPED, LEECH, STOPPED], 1],
  ['gives up', [LEECH, { event: EVENT_STOPPED, left: 3n }], 0],
  ['seeds from the start', [STARTED, REGULAR, STOPPED], 0],
  ['stops without being known', [STOPPED], 0],
]) {
  test(`a client that ${what} counts ${downloads === 1 ? 'once' : 'never'}`, async (t) => {
    const cluster = new TestCluster(t);
    await client(cluster).say(...announces);
    assert.deepEqual(countsOf(cluster), Array(3).fill(downloads));
  });
}

for (const [who, peerId] of [
  ['with', ID],
  ['without', new Uint8Array(20)],
]) {
  test(`copies of a stop that are in flight together count once, ${who} a peer ID`, async (t) => {
    const cluster = new TestCluster(t);
    const { say, send } = client(cluster, peerId);
    await say(LEECH);
    for (let copy = 0; copy < 3; copy++) send(STOPPED);
    await cluster.settle();
    assert.deepEqual(countsOf(cluster), [1, 1, 1]);
  });
}

for (const last of [COMPLETED, STOPPED]) {
  for (const surviving of [0, 1]) {
    test(`event ${last.event} counts once if the master changes, and ${surviving} of its copies survived`, async (t) => {
      const cluster = new TestCluster(t);
      const [first, second] = cluster.instances;
      const { say, send } = client(cluster);
      await say(LEECH);
      send(last);
      await cluster.pass(50);
      cluster.elect(second, surviving);
      await cluster.pass();
      cluster.elect(first);
      await say(last, STOPPED);
      cluster.elect(second);
      await say(COMPLETED);
      assert.deepEqual(countsOf(cluster), [1, 1, 1]);
    });
  }
}

test('different clients at one address count one after the other', async (t) => {
  const cluster = new TestCluster(t);
  for (const id of [1, 2, 3]) await client(cluster, new Uint8Array(20).fill(id)).say(LEECH, STOPPED);
  assert.deepEqual(countsOf(cluster), [3, 3, 3]);
});

test('while a member of level 5 remains, only `completed` counts, and the log has nothing new', async (t) => {
  const cluster = new TestCluster(t);
  cluster.master.log.featureLevel = 5;
  await client(cluster).say(LEECH, STOPPED, LEECH, COMPLETED, STOPPED, COMPLETED);
  assert.deepEqual(countsOf(cluster), [1, 1, 1]);
  assert.ok(cluster.master.log.proposed.every((batch) => batch[16] < 17 && (batch[17] & 4) === 0));
});

test('only the latest downloads are remembered', () => {
  const recent = new RecentDownloads();
  for (let digest = 1; digest <= MAX_RECENT_DOWNLOADS + 1; digest++) recent.add(digest);
  assert.deepEqual(
    [1, 2, MAX_RECENT_DOWNLOADS + 1].map((digest) => recent.has(digest)),
    [false, true, true],
  );
});
