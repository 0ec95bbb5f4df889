import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { NetworkInterfaceInfo } from 'node:os';
import { describe, it } from 'node:test';
import { testScope } from '../runtime/testing/test-scope.ts';
import { onLinkCheck } from './nearby.ts';
import { hasBatchedCalls } from './platform.ts';
import { loadKernelRoundTrips, TcpDistance } from './tcp/tcp-distance.ts';
import { connectEnds, TestClock, TestPath } from './utp/testing/test-path.ts';

function address(cidr: string, mac = '02:00:00:00:00:01'): NetworkInterfaceInfo {
  const family = cidr.includes(':') ? 'IPv6' : 'IPv4';
  return { address: cidr.split('/')[0], cidr, mac, family, internal: false } as NetworkInterfaceInfo;
}

it('An address is on our link if a real card has its prefix, be it public or private', () => {
  const isOnLink = onLinkCheck({
    eth0: [address('198.51.100.1/24'), address('2001:db8::1/64'), address('fe80::1/64')],
    office: [address('10.8.0.2/24', '00:00:00:00:00:00')],
    tap0: [address('10.9.0.2/24'), address('fe80::2/64')],
  });
  const here = ['198.51.100.9', '2001:db8::9', 'fe80::9%eth0', '127.0.0.1', '::1'];
  const elsewhere = ['198.51.101.9', '192.168.0.9', '10.8.0.9', '10.9.0.9', 'fe80::9%tap0', 'pc-2'];
  assert.deepEqual([...here, ...elsewhere].filter(isOnLink), here);
});

for (const roundTripMs of [1, 40]) {
  const isNearby = roundTripMs === 1;
  describe(`A peer behind a router that answers in ${roundTripMs} ms is ${isNearby ? 'nearby' : 'distant'}`, () => {
    it('over uTP', () => {
      const clock = new TestClock(1);
      const path = () => new TestPath(clock, { delayMs: roundTripMs / 2 });
      const { near } = connectEnds(clock, path(), path());
      near.write(new Uint8Array(68));
      clock.run(1_000);
      assert.equal(near.connection.sender.isNearby, isNearby);
    });

    it('over TCP without help from the kernel', (t) => {
      const { clock } = testScope(t);
      const distance = new TcpDistance({} as Socket, clock);
      distance.asked();
      assert.equal(distance.isNearby, false);
      clock.tick(roundTripMs);
      distance.answered();
      assert.equal(distance.isNearby, isNearby);
    });
  });
}

it('The kernel knows the round trip, however late this process reads', { skip: !hasBatchedCalls }, async (t) => {
  const { clock } = testScope(t);
  await loadKernelRoundTrips();
  await using server = createServer((accepted) => accepted.pipe(accepted)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  // Hide that the peer is on our link.
  Object.defineProperty(socket, 'remoteAddress', { value: undefined });
  const distance = new TcpDistance(socket, clock);
  distance.asked();
  socket.write('?');
  await once(socket, 'data');
  clock.tick(500);
  distance.answered();
  const { isNearby } = distance;
  socket.end();
  assert.ok(isNearby);
});
