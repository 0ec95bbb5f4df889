import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { writeEndpoint } from '../linux/socket-address.ts';
import { openBatchedUdpSocket } from './batched-udp-socket.ts';
import { ENDPOINT_BYTES } from './datagram-slots.ts';
import { openDgramUdpSocket } from './dgram-udp-socket.ts';
import { udpSocketConformance } from './udp-socket.conformance.ts';
import { BATCH_SLOTS, SEND_STRIDE, SOCKET_BUFFER_BYTES } from './udp-socket.ts';

udpSocketConformance('the batched socket', openBatchedUdpSocket);
udpSocketConformance('the dgram socket', openDgramUdpSocket);

test('the batched socket is polled again after any number of full batches in a row', async (t) => {
  const socket = openBatchedUdpSocket({ host: '127.0.0.1', port: 0 });
  const sender = openBatchedUdpSocket({ host: '127.0.0.1', port: 0 });
  for (const each of [socket, sender]) t.after(() => each.close());
  let toSend = 0;
  let toReceive = 0;
  const sendBatch = () => {
    toSend--;
    for (let i = 0; i < BATCH_SLOTS; i++) {
      writeEndpoint(sender.outgoing.endpoints, sender.reserve() * ENDPOINT_BYTES, 4, socket.host, socket.port);
      sender.queue(1);
    }
    sender.flush();
  };
  socket.start((count) => {
    toReceive -= count;
    if (toSend > 0) sendBatch();
  });
  for (const batches of [1, 15, 16, 17, 32, 1]) {
    toSend = batches;
    toReceive = batches * BATCH_SLOTS;
    sendBatch();
    await waitFor(`${batches} batches`, () => toReceive === 0);
  }
});

test('the batched socket reports each datagram that did not fit its buffer, once', async (t) => {
  const socket = openBatchedUdpSocket({ host: '127.0.0.1', port: 0 });
  const sender = openBatchedUdpSocket({ host: '127.0.0.1', port: 0 });
  for (const each of [socket, sender]) t.after(() => each.close());
  const sent = Math.ceil((2.5 * SOCKET_BUFFER_BYTES) / SEND_STRIDE);
  for (let i = 0; i < sent; i++) {
    writeEndpoint(sender.outgoing.endpoints, sender.reserve() * ENDPOINT_BYTES, 4, socket.host, socket.port);
    sender.queue(SEND_STRIDE);
  }
  sender.flush();
  let received = 0;
  let dropped = 0;
  socket.start((count) => {
    received += count;
  });
  await waitFor('all datagrams to be received or dropped', () => {
    dropped += socket.takeKernelDrops!();
    return received + dropped === sent;
  });
  assert.ok(dropped > 0);
  assert.equal(socket.takeKernelDrops!(), 0);
});
