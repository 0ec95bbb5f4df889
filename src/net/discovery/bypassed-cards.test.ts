import assert from 'node:assert/strict';
import type { NetworkInterfaceInfo } from 'node:os';
import { test } from 'node:test';
import { bypassedAddresses } from './bypassed-cards.ts';

const at = (address: string, netmask = '255.255.255.0') =>
  ({ address, netmask, family: address.includes(':') ? 'IPv6' : 'IPv4' }) as NetworkInterfaceInfo;
const WIRELESS = [at('192.0.2.1'), at('fe80::1')];
const CABLE = [at('192.0.2.2'), at('fe80::2')];
const USED = ['192.0.2.1', '192.0.2.2'];

function bypassed(source: string | undefined, wlan0 = WIRELESS, used = USED) {
  return bypassedAddresses(used, { wlan0, eth0: CABLE }, async (neighbour) => {
    assert.equal(neighbour, '192.0.2.3');
    return source;
  });
}

test('of two cards in one network, the one that the routes avoid is bypassed, with its IPv6 addresses', async () => {
  assert.deepEqual(await bypassed('192.0.2.2'), ['192.0.2.1', 'fe80::1']);
  assert.deepEqual(await bypassed('192.0.2.1'), ['192.0.2.2', 'fe80::2']);
});

test('a card stays unless a usable card takes its place in all its networks', async () => {
  assert.deepEqual(await bypassed(undefined), []);
  assert.deepEqual(await bypassed('198.51.100.1'), []);
  assert.deepEqual(await bypassed('192.0.2.2', WIRELESS, ['192.0.2.1']), []);
  assert.deepEqual(await bypassed('192.0.2.2', [at('192.0.2.1', '255.255.0.0')]), []);
  assert.deepEqual(await bypassed('192.0.2.2', [...WIRELESS, at('198.51.100.1')]), []);
});
