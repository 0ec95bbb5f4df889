import assert from 'node:assert/strict';
import { test } from 'node:test';
import { portZeroMissing, sendFromPortZero } from '../../../../test/harness/port-zero.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { openRequestSocket } from './request-socket.ts';

test('ignores datagrams from port 0, because nothing can be sent there', { skip: portZeroMissing }, async (t) => {
  const seen: string[] = [];
  const onDatagram = (_socket: unknown, datagram: Uint8Array) => seen.push(Buffer.from(datagram).toString());
  const socket = await openRequestSocket({ host: '127.0.0.1', onDatagram });
  t.after(() => socket.close());
  sendFromPortZero(Buffer.from('forged'), '127.0.0.1', socket.port);
  socket.send(Buffer.from('real'), { host: '127.0.0.1', port: socket.port });
  await waitFor('the second datagram', () => seen.includes('real'));
  assert.deepEqual(seen, ['real']);
});
