import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { encodeConnectRequest, parseReply } from '../../bittorrent/bep15.ts';
import { COUNTER } from '../base/counters.ts';
import { CLIENT, TestCluster } from '../testing/test-cluster.ts';
import { ENOUGH_TOUCHES } from './log-group.ts';

/** A master whose peers announced one interval ago. Each batch costs every member a sync. */
async function withOldPeers(t: TestContext, peers: number) {
  const cluster = new TestCluster(t);
  const [master] = cluster.instances;
  const announce = (port: number) => {
    master.socket.arrive({ ...CLIENT, bytes: encodeConnectRequest(0) });
    const { connectionId } = parseReply(master.socket.sent.pop()!.bytes, 4) as { connectionId: bigint };
    master.socket.arrive(cluster.announce(port, { port, connectionId }));
  };
  for (let port = 1; port <= peers; port++) announce(port);
  await cluster.settle();
  await cluster.pass(600_000);
  master.socket.sent.length = 0;
  const batches: Uint8Array[] = [];
  cluster.onCommit = (batch) => batches.push(batch);
  const turn = async () => {
    master.service.turn();
    cluster.commit();
    await cluster.pass(250);
  };
  return { cluster, master, announce, batches, turn };
}

test('re-announces are answered immediately, and those of a second share one batch', async (t) => {
  const { master, announce, batches, turn } = await withOldPeers(t, 20);
  for (let port = 1; port <= 20; port++) {
    announce(port);
    assert.equal(master.replies.length, port);
    if (port % 5 === 0) await turn();
  }
  assert.equal(batches.length, 0);
  await turn();
  assert.equal(batches.length, 1);
  for (let port = 1; port <= 20; port++) announce(port);
  assert.equal(master.counters[COUNTER.touchesLogged], 20, 'the table has all signs of life');
});

test('a change does not wait, and takes the re-announces along', async (t) => {
  const { master, announce, batches, turn } = await withOldPeers(t, 2);
  for (const port of [1, 2, 3]) announce(port);
  await turn();
  assert.equal(master.replies.length, 3);
  for (let i = 0; i < 30; i++) await turn();
  assert.equal(batches.length, 1);
});

test('many re-announces do not wait', async (t) => {
  const { cluster, announce, batches } = await withOldPeers(t, ENOUGH_TOUCHES);
  for (let port = 1; port <= ENOUGH_TOUCHES; port++) announce(port);
  cluster.commit();
  assert.equal(batches.length, 1);
});

test('re-announces are not kept for a later mastership', async (t) => {
  const { cluster, master, announce, batches, turn } = await withOldPeers(t, 1);
  announce(1);
  assert.equal(master.counters[COUNTER.touchesLogged], 1);
  cluster.elect(cluster.instances[1]);
  await cluster.pass();
  cluster.elect(master);
  for (let i = 0; i < 30; i++) await turn();
  assert.equal(batches.length, 0);
});
