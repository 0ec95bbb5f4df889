import assert from 'node:assert/strict';
import { networkInterfaces } from 'node:os';
import { test } from 'node:test';
import { mayBeHere } from './local-instance.ts';

test('a noted instance is asked only at an address that this machine still has', () => {
  const own = Object.values(networkInterfaces()).flatMap((each) => each.map(({ address }) => address));
  for (const host of [...own, '127.0.0.9', '0.0.0.0']) assert.ok(mayBeHere(host), host);
  for (const host of ['203.0.113.77', '2001:db8::77']) assert.ok(!mayBeHere(host), host);
});
