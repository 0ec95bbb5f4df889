import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reachOf } from './reach.ts';

test('a peer reaches the network by multicast or by a tracker there, but never from loopback', () => {
  assert.equal(reachOf({}, null, true), 'network');
  assert.equal(reachOf({ localDiscovery: false }, '192.0.2.1:6969', true), 'network');
  for (const tracker of [null, '127.0.0.1:6969', '[::1]:6969']) {
    assert.equal(reachOf({ localDiscovery: false }, tracker, true), 'unlisted');
    assert.equal(reachOf({ interfaces: ['127.0.0.1'] }, tracker, true), 'unlisted');
  }
  assert.equal(reachOf({ host: '127.0.0.1' }, '192.0.2.1:6969', true), 'machine');
  assert.equal(reachOf({}, null, false), 'machine');
});
