import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { encodeConnectRequest } from '../../../bittorrent/bep15.ts';
import { BATCH_SLOTS } from '../../../net/udp/udp-socket.ts';
import { LONG_GATHER_OPERATIONS } from '../../answering/batch-pace.ts';
import { CLIENT, TestCluster } from '../../testing/test-cluster.ts';

const ROUNDS = 10;

/** Returns how many entries the log gets if such a batch of requests arrives in each of ROUNDS milliseconds. */
async function entriesFor(t: TestContext, changes: number, connects: number): Promise<number> {
  const cluster = new TestCluster(t);
  const [master] = cluster.instances;
  const connect = { ...CLIENT, bytes: encodeConnectRequest(0) };
  let peers = 0;
  const newPeer = () => {
    const port = ++peers;
    return cluster.announce(port, { port, infoHash: new Uint8Array(20).fill(port % 32) });
  };
  const acknowledged = () => master.replies.filter(({ transactionId }) => transactionId > 0).length;
  for (let round = 0; round < ROUNDS; round++) {
    master.socket.arrive(...Array.from({ length: changes }, newPeer), ...Array(connects).fill(connect));
    assert.equal(acknowledged(), master.state.table.peers, 'only committed changes are acknowledged');
    cluster.commit();
    await cluster.pass(1);
  }
  await cluster.settle();
  assert.equal(acknowledged(), peers);
  return master.log.proposed.length;
}

test('changes among a backlog of other requests share an entry of the log', async (t) => {
  assert.equal(await entriesFor(t, 4, BATCH_SLOTS - 4), 2);
});

test('changes are not delayed if the socket runs empty', async (t) => {
  assert.equal(await entriesFor(t, 4, BATCH_SLOTS - 5), ROUNDS);
});

test('changes are not delayed by a backlog of changes', async (t) => {
  assert.equal(await entriesFor(t, BATCH_SLOTS - 4, 4), ROUNDS);
});

test('a burst of changes is proposed when it fills an entry of the log, and its rest when the socket is empty', async (t) => {
  const cluster = new TestCluster(t);
  const [master] = cluster.instances;
  const arrive = (count: number, firstPort: number) =>
    master.socket.arrive(...Array.from({ length: count }, (_, i) => cluster.announce(1, { port: firstPort + i })));
  for (let port = 1; port <= LONG_GATHER_OPERATIONS + BATCH_SLOTS; port += BATCH_SLOTS) arrive(BATCH_SLOTS, port);
  assert.equal(master.log.proposed.length, 1);
  await cluster.pass();
  assert.equal(master.log.proposed.length, 2);
});
