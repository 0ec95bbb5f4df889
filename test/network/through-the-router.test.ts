// A router with hairpin NAT gives its own address to announces from inside. Here the clients simply send from that address.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { enterPrivateNetwork } from '../clients/private-network.ts';
import { announceQuery, httpAnnounce } from '../harness/http-tracker.ts';
import { findProgram } from '../harness/programs.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';

const skip = enterPrivateNetwork();
const ROUTER = '10.69.0.254';
const NEIGHBOUR = '10.69.0.2';
const STRANGER = '198.51.100.7';
const PUBLIC = '203.0.113.9';

test('a seeder that announces through the router is handed out with the public address', { skip }, async () => {
  const changes = [`addr add ${STRANGER}/32 dev lo`, `route replace default via ${ROUTER} dev lo`];
  execFileSync(findProgram('ip')!, ['-batch', '-'], { input: changes.join('\n') });
  await using tracker = await startSwarmkeeper({ args: ['--public-address', PUBLIC] });
  const { clientPort } = tracker;
  const expected = [{ host: PUBLIC, port: 6881 }];
  for (const ip of [undefined, '10.69.0.99']) {
    const infoHash = newInfoHash();
    await httpAnnounce(clientPort, announceQuery(infoHash, 6881, { left: 0, ip }), { localAddress: ROUTER });
    for (const localAddress of [ROUTER, NEIGHBOUR, STRANGER, '127.0.0.1']) {
      // With port 0, the downloaders are not listed themselves.
      const byHttp = await httpAnnounce(clientPort, announceQuery(infoHash, 0), { localAddress });
      assert.deepEqual(byHttp.peers, expected, `${localAddress} by HTTP`);
      await using client = await UdpClient.open('127.0.0.1', clientPort, { localAddress });
      assert.deepEqual((await client.announce({ infoHash, port: 0 })).peers, expected, `${localAddress} by UDP`);
    }
  }
});
