import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { encodeConnectRequest } from '../../../bittorrent/bep15.ts';
import { BATCH_SLOTS } from '../../../net/udp/udp-socket.ts';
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
