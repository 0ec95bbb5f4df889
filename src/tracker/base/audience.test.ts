import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Routers } from '../../net/routers.ts';
import { Audience } from './audience.ts';

const ROUTER = '10.231.0.254';
const routers = new Routers(() => [{ interfaceName: 'eth0', gateway: Uint8Array.of(10, 231, 0, 254) }]);

test('this machine and private addresses are local, but not the router', () => {
  const audience = new Audience([], routers);
  for (const address of ['127.0.0.1', '::1', '10.231.0.7', '192.168.231.7', 'fd00::7', 'fe80::7%eth0']) {
    assert.equal(audience.isLocal(address), true, address);
  }
  for (const address of [ROUTER, '203.0.113.9', '2001:db8::9', ''])
    assert.equal(audience.isLocal(address), false, address);
});

test('the router is named only by its own address, or with the whole internet', () => {
  const names = (network: string) => new Audience([network], routers).names(ROUTER);
  assert.deepEqual(['10.231.0.0/24', ROUTER, '0.0.0.0/0'].map(names), [false, true, true]);
  assert.equal(new Audience(['10.231.0.0/24'], routers).names('10.231.0.7'), true);
});
