import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { test } from 'node:test';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { incarnation } from '../member-transport.conformance.ts';
import { DatagramSockets } from './datagram-sockets.ts';
import { KnownPeer } from './known-peer.ts';
import { newGroup } from './testing/test-network.ts';

const host = '127.0.0.1';

test('an address gets each datagram once, although several known peers name it', async (t) => {
  await using receiver = createSocket('udp4').bind(0, host);
  await once(receiver, 'listening');
  const received: number[] = [];
  receiver.on('message', ([number]) => received.push(number));
  const sockets = await DatagramSockets.open({ ...newGroup(), groupHost: () => host, host, port: 0, onDatagram() {} });
  t.after(() => sockets.close());
  const peers = [incarnation(), incarnation()].map((each) => {
    const card = { clusterName: 'c', cluster: null, incarnation: each, host, port: receiver.address().port };
    return Object.assign(new KnownPeer(card, 0), { wasLinked: true });
  });
  for (const number of [1, 2]) sockets.send(Uint8Array.of(number), peers);
  await waitFor('the second datagram', () => received.includes(2));
  assert.deepEqual(received, [1, 2]);
});
