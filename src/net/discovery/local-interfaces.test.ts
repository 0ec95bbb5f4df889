import assert from 'node:assert/strict';
import type { NetworkInterfaceInfo } from 'node:os';
import { test } from 'node:test';
import { localInterfaces } from './local-interfaces.ts';

function at(cidr: string, internal = false): NetworkInterfaceInfo {
  const [address] = cidr.split('/');
  const common = { address, netmask: '', mac: '', internal, cidr };
  return address.includes(':') ? { ...common, family: 'IPv6', scopeid: 0 } : { ...common, family: 'IPv4' };
}

const ALL = {
  lo: [at('127.0.0.1/8', true), at('::1/128', true)],
  eth0: [at('10.1.0.5/16'), at('fe80::5/64'), at('192.0.2.5/24')],
  wlan0: [at('10.2.0.5/16')],
};
const shown = (choice: Parameters<typeof localInterfaces>[0], all = ALL) =>
  localInterfaces(choice, all).map(({ address }) => address);

test('uses all interfaces by default, but loopback only if there is no other', () => {
  assert.deepEqual(shown({}), ['10.1.0.5', 'fe80::5', '10.2.0.5']);
  assert.deepEqual(shown({}, { lo: ALL.lo } as never), ['127.0.0.1', '::1']);
});

test('uses only the chosen addresses, and only the family of the address that the peer listens on', () => {
  assert.deepEqual(shown({ interfaces: ['192.0.2.5'] }), ['192.0.2.5']);
  assert.deepEqual(shown({ interfaces: ['127.0.0.1'] }), ['127.0.0.1']);
  assert.deepEqual(shown({ host: 'fe80::5', interfaces: ['10.2.0.5'] }), ['fe80::5']);
  assert.deepEqual(shown({ host: '198.51.100.1' }), []);
});

test('accepts only senders on the link of the interface', () => {
  const [ipv4, ipv6] = localInterfaces({}, ALL);
  for (const [host, isNear] of [
    ['10.1.255.1', true],
    ['192.0.2.77', true],
    ['10.2.0.5', false],
    ['fe80::9', false],
  ] as const) {
    assert.equal(ipv4.reaches(host), isNear, host);
  }
  assert.ok(ipv6.reaches('fe80::9%eth0'));
  assert.ok(!ipv6.reaches('fe80::9%wlan0'));
  assert.ok(!ipv6.reaches('2001:db8::1'));
});
