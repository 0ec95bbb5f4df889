import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { writeEndpoint } from '../../src/net/linux/socket-address.ts';
import { openBatchedUdpSocket } from '../../src/net/udp/batched-udp-socket.ts';
import { ENDPOINT_BYTES } from '../../src/net/udp/datagram-slots.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { findProgram } from '../harness/programs.ts';
import { missingForLan } from './lan.ts';
import { NetworkNamespace } from './network-namespace.ts';

test('replies that are longer than the MTU arrive, alone and in groups', { skip: missingForLan() }, async (t) => {
  const home = NetworkNamespace.current();
  const inside = NetworkNamespace.create();
  inside.enter();
  t.after(() => {
    home.enter();
    for (const namespace of [home, inside]) namespace.close();
  });
  execFileSync(findProgram('ip')!, ['link', 'set', 'lo', 'mtu', '576', 'up']);
  const [tracker, client] = [0, 0].map((port) => openBatchedUdpSocket({ host: '127.0.0.1', port }));
  for (const each of [tracker, client]) t.after(() => each.close());
  const received: number[] = [];
  client.start((count) => received.push(...client.received.lengths.subarray(0, count)));

  for (const lengths of [[1_196], [320, 1_196, 1_196, 320, 549, 548]]) {
    for (const length of lengths) {
      writeEndpoint(tracker.outgoing.endpoints, tracker.reserve() * ENDPOINT_BYTES, 4, client.host, client.port);
      tracker.queue(length);
    }
    tracker.flush();
    assert.equal(tracker.unsent, 0);
    await waitFor('the replies', () => received.length >= lengths.length);
    assert.deepEqual(received.splice(0).sort(), lengths.sort());
  }
});
