import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENT_STOPPED, encodeConnectRequest } from '../../../bittorrent/bep15.ts';
import { Random } from '../../../runtime/testing/random.ts';
import { COUNTER } from '../../base/counters.ts';
import { CLIENT, TestCluster } from '../../testing/test-cluster.ts';
import { TestReader } from './testing/test-reader.ts';

/** A master with a reader, and one leecher on port 1. */
async function stage(t) {
  const cluster = new TestCluster(t);
  const [master] = cluster.instances;
  const reader = new TestReader(master);
  const settle = async () => {
    reader.deliver();
    await cluster.settle();
    master.service.answerHeld();
  };
  reader.socket.arrive(cluster.announce(0));
  await settle();
  return { cluster, master, reader, settle };
}

const idsOf = (replies) => replies.map(({ transactionId }) => transactionId).sort((a, b) => a - b);

test('a reader answers connects and unchanged announces without the writer, and leaves changes to it', async (t) => {
  const { cluster, reader, settle } = await stage(t);
  const connect = { ...CLIENT, bytes: encodeConnectRequest(1) };
  reader.socket.arrive(
    connect,
    cluster.announce(2, { port: 2 }),
    cluster.announce(3),
    cluster.announce(4, { port: 0 }),
  );
  assert.deepEqual(idsOf(reader.ownReplies), [1, 3]);
  reader.deliver();
  assert.deepEqual(idsOf(reader.replies), [0, 1, 3, 4], 'the change is not durable yet');
  await settle();
  assert.deepEqual(idsOf(reader.replies), [0, 1, 2, 3, 4]);
});

test('a reader answers a peer that was silent for long, and the log learns that it is alive', async (t) => {
  const { cluster, master, reader, settle } = await stage(t);
  const { table, connectionIds } = master.state;
  await cluster.pass(200_000);
  master.service.answerHeld();
  connectionIds!.issue(4, new Int32Array(Uint8Array.of(127, 0, 0, 7).buffer), 0, 200);
  const connectionId = BigInt.asUintN(64, (BigInt(connectionIds!.high) << 32n) | BigInt(connectionIds!.low >>> 0));
  reader.socket.arrive(cluster.announce(1, { connectionId }));
  assert.deepEqual(idsOf(reader.ownReplies), [1]);
  await settle();
  await cluster.pass(1_000);
  master.service.turn();
  await settle();
  assert.equal(table.peers4.seen[table.peers4.startOf(0)], 201);
});

test('a reader sends nothing if the lease ends while it answers', async (t) => {
  const { cluster, master, reader, settle } = await stage(t);
  const { mayAnswer } = master.log;
  let checks = 0;
  master.log.mayAnswer = () => checks++ === 0;
  reader.socket.arrive(cluster.announce(1));
  assert.deepEqual(reader.ownReplies, []);
  master.log.mayAnswer = mayAnswer;
  await settle();
  assert.deepEqual(idsOf(reader.replies), [0, 1]);
  assert.equal(reader.counters[COUNTER.udpAnnounces], 0);
});

test('announces that a stall of the reader alone has delayed are dropped, except `stopped`', async (t) => {
  const { cluster, master, reader, settle } = await stage(t);
  reader.stalls.turn();
  cluster.freeze(10_000);
  reader.socket.arrive(cluster.announce(1, { port: 2 }), cluster.announce(2, { event: EVENT_STOPPED }));
  await settle();
  assert.deepEqual([idsOf(reader.replies), master.state.table.peers], [[0, 2], 0]);
});

test('a stall of both threads counts once, even if the reader reports it after the writer has caught up', async (t) => {
  const { cluster, master, reader, settle } = await stage(t);
  reader.stalls.turn();
  master.service.turn();
  cluster.freeze(10_000);
  for (let turn = 0; turn < 3; turn++) master.service.turn();
  reader.socket.arrive(cluster.announce(1, { port: 2 }));
  await settle();
  assert.deepEqual(idsOf(reader.replies), [0, 1]);
});

test('a burst of changes that is larger than all batches waits for the log, and none is dropped', async (t) => {
  const { cluster, master, reader } = await stage(t);
  const changes = Array.from({ length: 64 }, (_, i) => cluster.announce(1, { left: BigInt(i % 2) }));
  for (let batch = 1; batch <= 240; batch++) {
    reader.socket.arrive(...changes);
    if (batch % 16 === 0) reader.post();
  }
  for (let turn = 1; turn <= 200; turn++) {
    await cluster.pass(1);
    if (turn % 20 === 0) cluster.commit();
  }
  assert.deepEqual([master.counters[COUNTER.announcesDropped], reader.replies.length], [0, 1 + 240 * 64]);
});

test('a reader drops requests instead of piling them up for a writer that takes none', async (t) => {
  const { cluster, reader } = await stage(t);
  const changes = Array.from({ length: 64 }, (_, i) => cluster.announce(i, { port: 2 + i }));
  for (let batch = 0; batch < 300; batch++) reader.socket.arrive(...changes);
  assert.equal(reader.counters[COUNTER.announcesDropped], 300 * 64 - 16_384);
  assert.ok(reader.socket.isBehind);
  reader.deliver();
  reader.socket.arrive(cluster.announce(1));
  assert.ok(!reader.socket.isBehind);
});

for (let seed = 1; seed <= 40; seed++) {
  test(`the last announce of each peer counts, and each is answered once, whatever is delayed (seed ${seed})`, async (t) => {
    const { cluster, master, reader, settle } = await stage(t);
    const random = new Random(seed);
    const last = new Map([[1, 'leecher']]);
    const KINDS = { leecher: {}, seeder: { left: 0n }, gone: { event: EVENT_STOPPED } };
    let id = 1;
    for (let round = 0; round < 10; round++) {
      for (let step = 0; step < 12; step++) {
        const choice = random.integer(0, 11);
        if (choice < 4) {
          const [port, kind] = [random.integer(1, 2), Object.keys(KINDS)[random.integer(0, 2)]];
          reader.socket.arrive(cluster.announce(id++, { port, ...KINDS[kind] }));
          last.set(port, kind);
        } else if (choice < 7) reader.deliver();
        else if (choice < 8) master.log.setMayAnswer(false);
        else if (choice < 10) master.log.setMayAnswer(true);
        else if (choice < 11) cluster.commit();
        else await cluster.pass(2);
        // The instance learns of a commit before it reads anything else.
        await Promise.resolve();
      }
      master.log.setMayAnswer(true);
      await settle();
      const count = (kind) => [...last.values()].filter((each) => each === kind).length;
      const { seeders, peers } = master.state.table;
      assert.deepEqual([seeders, peers - seeders], [count('seeder'), count('leecher')]);
      assert.deepEqual(idsOf(reader.replies), [...Array(id).keys()]);
    }
  });
}
