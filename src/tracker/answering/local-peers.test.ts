import assert from 'node:assert/strict';
import { test } from 'node:test';
import { otherMember } from '../../../test/harness/memory-tracker.ts';
import { ANNOUNCE_IP, encodeAnnounceRequest } from '../../bittorrent/bep15.ts';
import { readCompactPeers } from '../../bittorrent/compact-peers.ts';
import { formatIp, parseIp } from '../../net/address.ts';
import { ROUTES_MS, Routers } from '../../net/routers.ts';
import { DatagramSlots, ENDPOINT_ADDRESS } from '../../net/udp/datagram-slots.ts';
import { SwarmTable } from '../swarms/swarm-table.ts';
import { Announce } from './announce.ts';
import { LocalPeers } from './local-peers.ts';

function announceFrom(host: string): Announce {
  const announce = new Announce();
  const ip = parseIp(host)!;
  announce.family = ip.length === 4 ? 4 : 6;
  announce.address.set([...ip, 0, 1]);
  return announce;
}

/** Returns the addresses that a client gets from a swarm with these peers, which are of one family. */
function given(local: LocalPeers, client: string, hosts: readonly string[]): string[] {
  const table = new SwarmTable({ swarms: 4, peers4: 64, peers6: 64 });
  const swarm = table.open(new Int32Array(5), 0, 0);
  const { family } = announceFrom(hosts[0]);
  const store = family === 4 ? table.peers4 : table.peers6;
  for (const host of hosts) table.announce(swarm, store, announceFrom(host).addressWords, 0, true, false, 0);
  const out = new Uint16Array(1 + hosts.length * store.stride);
  store.copy(swarm, Int32Array.from(hosts.keys()), hosts.length, out, 1);
  const count = local.adapt(announceFrom(client), store, swarm, out, 1, hosts.length);
  const peers = readCompactPeers(new Uint8Array(out.buffer, 2, count * store.stride * 2), family);
  return peers.map(({ host }) => host).sort();
}

const ROUTER = '10.0.0.254';
const ROUTES = [{ interfaceName: 'eth0', gateway: parseIp(ROUTER)! }];

function oneMachine(
  hosts: readonly string[],
  publicAddresses?: readonly string[],
  routers = new Routers(() => ROUTES),
): LocalPeers {
  return Object.assign(new LocalPeers(publicAddresses, routers), { hosts });
}

function twoMachines(): LocalPeers {
  const local = oneMachine(['203.0.113.1', '127.0.0.1']);
  const members = [otherMember({ id: 'a', address: '203.0.113.1' }), otherMember({ id: 'b', address: '203.0.113.2' })];
  local.follow({ self: 'a', members });
  return local;
}

test('another machine gets the nearest address of this one instead of loopback', () => {
  const local = oneMachine(['127.0.0.1', '172.17.0.1', '192.168.1.5', '203.0.113.1', '::1', 'fd00::5']);
  const swarm = ['127.0.0.1', '198.51.100.7'];
  assert.deepEqual(given(local, '127.0.0.2', swarm), swarm);
  assert.deepEqual(given(local, '::1', swarm), swarm);
  assert.deepEqual(given(local, '192.168.1.9', swarm), ['192.168.1.5', '198.51.100.7']);
  assert.deepEqual(given(local, '172.1.2.3', swarm), ['198.51.100.7', '203.0.113.1']);
  assert.deepEqual(given(local, '192.168.1.9', ['::1', '2001:db8::7']), ['2001:db8::7', 'fd00::5']);
});

test('a loopback peer is left out if this machine has no other address, or the peer is listed under it too', () => {
  const swarm = ['127.0.0.1', '10.0.0.1', '127.0.0.2', '127.0.0.3'];
  assert.deepEqual(given(oneMachine(['127.0.0.1']), '10.0.0.9', swarm), ['10.0.0.1']);
  assert.deepEqual(given(oneMachine(['10.0.0.1']), '10.0.0.9', swarm), ['10.0.0.1']);
});

test("only clients on the internet get the public address for peers in the tracker's network", () => {
  const local = oneMachine(['10.0.0.1'], ['203.0.113.9']);
  for (const inside of ['127.0.0.1', '10.0.0.7', '172.31.0.1', '192.168.0.1', '100.64.0.1']) {
    assert.deepEqual(given(local, '198.51.100.1', [inside, '172.32.0.1']), ['172.32.0.1', '203.0.113.9'], inside);
  }
  assert.deepEqual(given(local, '10.0.0.9', ['127.0.0.1', '10.0.0.7']), ['10.0.0.1', '10.0.0.7']);
  assert.deepEqual(given(local, '2001:db8::1', ['::1', 'fd00::7']), ['fd00::7'], 'there is none for IPv6');
});

test('every client gets the public address for a peer that has announced through the router', () => {
  const local = oneMachine(['10.0.0.1'], ['203.0.113.9']);
  for (const client of [ROUTER, '10.0.0.7', '127.0.0.1']) {
    assert.deepEqual(given(local, client, [ROUTER, '10.0.0.7']), ['10.0.0.7', '203.0.113.9'], client);
  }
  assert.deepEqual(given(local, '198.51.100.1', [ROUTER]), ['203.0.113.9']);
  assert.deepEqual(given(local, '127.0.0.2', [ROUTER, '127.0.0.1']), ['127.0.0.1', '203.0.113.9']);
  assert.deepEqual(given(local, ROUTER, [ROUTER, '203.0.113.9']), ['203.0.113.9'], 'it is listed under both');
});

test('the routes are read only with a public address, and again when they are old', (t) => {
  const read = t.mock.fn((): typeof ROUTES => []);
  let nowMs = 0;
  const routers = new Routers(read, { now: () => nowMs });
  assert.deepEqual(given(oneMachine(['10.0.0.1'], [], routers), '10.0.0.7', [ROUTER]), [ROUTER]);
  assert.equal(read.mock.callCount(), 0);
  const local = oneMachine(['10.0.0.1'], ['203.0.113.9'], routers);
  assert.deepEqual(given(local, '10.0.0.7', [ROUTER]), [ROUTER]);
  read.mock.mockImplementation(() => ROUTES);
  assert.deepEqual(given(local, '10.0.0.7', [ROUTER]), [ROUTER]);
  nowMs += ROUTES_MS;
  assert.deepEqual(given(local, '10.0.0.7', [ROUTER]), ['203.0.113.9']);
});

test('a cluster of several machines gives loopback addresses to nobody', () => {
  for (const client of ['127.0.0.1', '198.51.100.1']) {
    assert.deepEqual(given(twoMachines(), client, ['127.0.0.2', '10.0.0.7']), ['10.0.0.7']);
  }
});

test('a cluster of several machines lists a loopback peer under the address of its instance', () => {
  const local = twoMachines();
  assert.equal(formatIp(local.listedAs(parseIp('::1')!)), '203.0.113.1');
  assert.equal(formatIp(local.listedAs(parseIp('10.0.0.7')!)), '10.0.0.7');
  assert.equal(formatIp(oneMachine(['10.0.0.1']).listedAs(parseIp('127.0.0.1')!)), '127.0.0.1');

  const listed = (sender: string, isStamped: boolean) => {
    const slots = new DatagramSlots(1, 128);
    const [infoHash, peerId] = [new Uint8Array(20), new Uint8Array(20)];
    const amounts = { downloaded: 0n, uploaded: 0n, left: 0n };
    const request = { connectionId: 1n, transactionId: 1, infoHash, peerId, ...amounts, event: 0, port: 1, ip: 7 };
    const datagram = encodeAnnounceRequest(request);
    slots.bytes.set(datagram);
    slots.lengths[0] = datagram.length;
    slots.endpoints.set(parseIp(sender)!, ENDPOINT_ADDRESS[4]);
    if (isStamped) local.stamp(slots, 1, 4);
    const announce = announceFrom(sender);
    local.readStamp(announce, slots.view.getUint32(ANNOUNCE_IP));
    return formatIp(announce.address.subarray(0, 4));
  };
  assert.equal(listed('127.0.0.1', true), '203.0.113.1');
  assert.equal(listed('10.0.0.7', true), '10.0.0.7');
  assert.equal(listed('127.0.0.1', false), '127.0.0.1', "the client's own claim does not count");
});
