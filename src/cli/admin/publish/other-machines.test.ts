import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseEndpoint } from '../../../bittorrent/magnet.ts';
import { countOtherMachines, type ThisMachine } from './other-machines.ts';

const OWN: ThisMachine = { has: (host) => ['192.0.2.1', '2001:db8::1'].includes(host), port: 7000, isDirect: true };

function count(seeders: string, own: Partial<ThisMachine> = {}): number {
  const endpoints = seeders.split(' ').map((each) => parseEndpoint(each)!);
  return countOtherMachines(endpoints, { ...OWN, ...own });
}

test('this machine does not count, with any address or client', () => {
  assert.equal(count('192.0.2.1:7000 192.0.2.1:6881 [2001:db8::1]:7000 127.0.0.1:5 [::1]:5'), 0);
});

test('one machine counts once, with two clients, both IP versions, or two IPv6 addresses', () => {
  assert.equal(count('192.0.2.2:1 192.0.2.2:2'), 1);
  assert.equal(count('192.0.2.2:1 [2001:db8::2]:1'), 1);
  assert.equal(count('[2001:db8::2]:1 [2001:db8::2]:2'), 1);
  assert.equal(count('[2001:db8::2]:1 [2001:db8::abcd]:1'), 1);
});

test('machines count although they use the same port as this one', () => {
  assert.equal(count('192.0.2.1:7000 192.0.2.2:7000 192.0.2.3:7000'), 2);
  assert.equal(count('[2001:db8::1]:7000 [2001:db8:1::2]:7000 [2001:db8:2::2]:7000 192.0.2.2:1'), 2);
});

test('behind a router, an unknown address with the port of our peer may be ours', () => {
  assert.equal(count('203.0.113.1:7000 198.51.100.2:1'), 1);
  assert.equal(count('192.0.2.1:7000 203.0.113.1:7000', { isDirect: false }), 0);
  assert.equal(count('203.0.113.1:7000', { port: undefined }), 1);
});
