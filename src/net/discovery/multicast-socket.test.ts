import assert from 'node:assert/strict';
import { test } from 'node:test';
import { portZeroMissing, sendFromPortZero } from '../../../test/harness/port-zero.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { SocketError } from '../udp/udp-socket.ts';
import { multicastInterface } from './multicast-interface.ts';
import { MAX_UNSENT_DATAGRAMS, type MulticastSocket, openMulticastSocket } from './multicast-socket.ts';

const group = '239.255.77.72';
const host = '127.0.0.1';

test('delivers a datagram to every socket that shares the group and port, including the sender', async () => {
  const seen: string[] = [];
  const sockets: MulticastSocket[] = [];
  for (const name of ['a', 'b', 'c']) {
    const port = sockets[0]?.port ?? 0;
    const onDatagram = (datagram: Uint8Array, from: string) => {
      seen.push(`${name}: ${Buffer.from(datagram)} from ${from}`);
    };
    sockets.push(await openMulticastSocket({ group, port, host, onDatagram }));
  }
  sockets[1].send(Buffer.from('hello'));
  await waitFor('all three', () => seen.length === 3);
  assert.deepEqual(
    seen.sort(),
    ['a', 'b', 'c'].map((name) => `${name}: hello from 127.0.0.1`),
  );
  for (const socket of sockets) socket.close();
});

test('ignores datagrams from port 0, because nothing can be sent there', { skip: portZeroMissing }, async (t) => {
  const seen: string[] = [];
  const onDatagram = (datagram: Uint8Array) => seen.push(Buffer.from(datagram).toString());
  const socket = await openMulticastSocket({ group, port: 0, host, onDatagram });
  t.after(() => socket.close());
  sendFromPortZero(Buffer.from('forged'), group, socket.port);
  socket.send(Buffer.from('real'));
  await waitFor('the second datagram', () => seen.includes('real'));
  assert.deepEqual(seen, ['real']);
});

test('drops and counts datagrams beyond the limit instead of waiting', async () => {
  let seen = 0;
  const socket = await openMulticastSocket({ group, port: 0, host, onDatagram: () => seen++ });
  for (let i = 0; i < MAX_UNSENT_DATAGRAMS + 5; i++) socket.send(Buffer.from([i]));
  assert.equal(socket.unsent, 5);
  await waitFor('the others', () => seen === MAX_UNSENT_DATAGRAMS);
  socket.close();
  socket.close();
  socket.send(Buffer.from('too late'));
  assert.equal(socket.unsent, 6);
});

test('finds the IPv4 address of the interface with a given IPv6 address', () => {
  assert.equal(multicastInterface('::1', group), '127.0.0.1');
});

test('says why a group cannot be joined', async () => {
  const open = (options: { group?: string; host?: string }) =>
    openMulticastSocket({ group, host, port: 0, onDatagram: () => {}, ...options });
  await assert.rejects(open({ group: '10.0.0.1' }), (error) => error instanceof SocketError && error.code === 'EINVAL');
  await assert.rejects(open({ host: '0.0.0.0' }), { code: 'EINVAL', message: /give the address of one interface/ });
  await assert.rejects(open({ host: '192.0.2.77' }), { code: 'ENODEV' });
  await assert.rejects(open({ host: '2001:db8::77' }), { code: 'ENODEV' });
});
