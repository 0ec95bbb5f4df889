import assert from 'node:assert/strict';
import type { NetworkInterfaceInfo } from 'node:os';
import { test } from 'node:test';
import { lanAddresses, lastingAddresses } from './lan-addresses.ts';

function machine(interfaces: Record<string, string[]>) {
  const entries = Object.entries(interfaces).map(([name, addresses]) => [
    name,
    addresses.map((address) => ({ address, family: address.includes(':') ? 'IPv6' : 'IPv4', internal: name === 'lo' })),
  ]);
  return Object.fromEntries(entries) as Record<string, NetworkInterfaceInfo[]>;
}

test('the real network comes before containers, and before a tunnel that has the default route', () => {
  const laptop = machine({
    lo: ['127.0.0.1', '::1'],
    docker0: ['172.17.0.1'],
    tun0: ['10.8.0.2'],
    wlan0: ['fe80::1', '2001:db8::5', '192.168.1.5'],
  });
  assert.deepEqual(lanAddresses(laptop, ['tun0']), ['192.168.1.5', '2001:db8::5', '10.8.0.2', '172.17.0.1']);
});

test('of two real networks, the one with the default route comes first', () => {
  assert.deepEqual(lanAddresses(machine({ eth0: ['10.0.0.2'], eth1: ['10.1.0.2'] }), ['eth1']), [
    '10.1.0.2',
    '10.0.0.2',
  ]);
});

test('an IPv6 network counts, and link-local addresses are a last resort or none', () => {
  assert.deepEqual(lanAddresses(machine({ eth0: ['169.254.3.4', 'fe80::1', 'fd00::2'] }), []), [
    'fd00::2',
    '169.254.3.4',
  ]);
  assert.deepEqual(lanAddresses(machine({ lo: ['127.0.0.1'], eth0: ['fe80::1'] }), []), []);
});

test('a temporary IPv6 address comes after a lasting one, and is no choice for a server', () => {
  const server = machine({ eth0: ['2001:db8::abcd', '2001:db8::2'], docker0: ['172.17.0.1'] });
  assert.deepEqual(lanAddresses(server, [], ['2001:db8::abcd']), ['2001:db8::2', '2001:db8::abcd', '172.17.0.1']);
  assert.deepEqual(lastingAddresses(server, [], ['2001:db8::abcd']), ['2001:db8::2']);
});
