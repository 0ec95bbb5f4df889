import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type TestContext, test } from 'node:test';
import { testNetwork } from '../../../test/harness/test-network.ts';
import { REQUEST_TRANSACTION_ID, writeConnectReply } from '../../bittorrent/bep15.ts';
import { openMulticastSocket } from '../../net/discovery/multicast-socket.ts';
import { openTestCluster } from '../../peer/discovery/cluster/testing/test-cluster.ts';
import { findTracker } from './find-tracker.ts';

const interfaces = ['127.0.0.1'];

/** Listens to the group and answers the nth request with the result of `reply`. Returns the port that the answers come from. */
async function answerIn(
  t: TestContext,
  group: { host: string; port: number },
  reply: (transactionId: number, n: number) => Uint8Array | undefined,
  ownPort = 0,
): Promise<number> {
  const socket = createSocket('udp4').bind(ownPort, '127.0.0.1');
  await once(socket, 'listening');
  let asked = 0;
  const heard = await openMulticastSocket({
    group: group.host,
    port: group.port,
    host: '127.0.0.1',
    onDatagram(datagram, host, port) {
      const answer = reply(Buffer.from(datagram).readUInt32BE(REQUEST_TRANSACTION_ID), ++asked);
      if (answer) socket.send(answer, port, host);
    },
  });
  t.after(() => {
    heard.close();
    socket.close();
  });
  return socket.address().port;
}

function connectReply(transactionId: number): Uint8Array {
  const bytes = new Uint8Array(16);
  writeConnectReply(new DataView(bytes.buffer), 0, transactionId, 1, 2);
  return bytes;
}

test('returns the address from which a tracker answers in the group', async (t) => {
  const { group } = testNetwork();
  const port = await answerIn(t, group, connectReply);
  assert.deepEqual(await findTracker({ group, interfaces, timeoutMs: 30_000 }), { host: '127.0.0.1', port });
});

test('retries until a valid reply arrives, as during an election', async (t) => {
  const { group } = testNetwork();
  const replies: ((id: number) => Uint8Array | undefined)[] = [
    () => undefined,
    (id) => connectReply(id ^ 1),
    () => Buffer.from('garbage that is long enough'),
    (id) => connectReply(id).subarray(0, 15),
    connectReply,
  ];
  let asked = 0;
  const port = await answerIn(t, group, (id, n) => {
    asked = n;
    return replies[n - 1]?.(id);
  });
  assert.deepEqual(await findTracker({ group, interfaces, timeoutMs: 30_000 }), { host: '127.0.0.1', port });
  assert.ok(asked >= replies.length, `${asked} requests`);
});

test('says where it searched and what to do if nothing answers', async () => {
  const { group } = testNetwork();
  await assert.rejects(findTracker({ group, interfaces, timeoutMs: 50 }), {
    code: 'NO_TRACKER',
    message: new RegExp(
      `no tracker answers in group ${group.host}:${group.port} on 127.0.0.1, by broadcast .*: start one with .* or name an`,
    ),
  });
});

test('a brief search asks at most four times', async (t) => {
  const { group } = testNetwork();
  const requests: number[] = [];
  await answerIn(t, group, (id) => void requests.push(id));
  await assert.rejects(findTracker({ group, interfaces, isBrief: true }), { code: 'NO_TRACKER' });
  assert.ok(requests.length <= 4, `${requests.length} requests`);
});

test('a brief search finds a tracker that hears only broadcasts', async (t) => {
  const { group } = testNetwork();
  const { endpoint } = await openTestCluster(t, { name: 'ours', group, way: 'broadcast', says: 'identity' });
  assert.deepEqual(await findTracker({ group, interfaces, isBrief: true }), endpoint);
});

test('a brief search waits for a tracker that has begun to answer', async (t) => {
  const { group } = testNetwork();
  // It tells its identity only when a brief search in a silent group has ended.
  const server = createServer(async (_, response) => {
    await findTracker({ group: testNetwork().group, interfaces, isBrief: true }).catch(() => {});
    response.end('{}');
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  // TCP chooses the port, because the closed connections of other tests hold many of its ports for a minute.
  const port = await answerIn(t, group, connectReply, server.address().port);
  assert.deepEqual(await findTracker({ group, interfaces, isBrief: true }), { host: '127.0.0.1', port });
});

test('names an interface that cannot be used', async () => {
  const { group } = testNetwork();
  for (const host of ['192.0.2.1', '0.0.0.0', '2001:db8::1']) {
    await assert.rejects(findTracker({ group, interfaces: [host] }), {
      code: 'BAD_INTERFACE',
      message: new RegExp(host),
    });
  }
});
