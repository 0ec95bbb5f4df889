import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PublicAccess } from './public-access.ts';

const SENDER = { host: '192.0.2.1', port: 6881 };
const OFFER = { infoHash: new Uint8Array(20), name: 'exam', size: 1, mode: 'plain', from: 'ann' };

test('a download starts with its sender, and tries it again with each offer while it receives nothing', async (t) => {
  const admit = t.mock.fn();
  const peer = { discovery: { neighbours: { admit } } };
  const access = new PublicAccess(SENDER, {}, { key: null, downloads: '/in', peer });
  access.offered(OFFER);
  assert.equal(admit.mock.callCount(), 0);
  const { wanted } = await access.withAccess(access.arrivalOf(OFFER), async (arrival) => arrival);
  assert.deepEqual(admit.mock.calls[0].arguments, [SENDER]);
  assert.deepEqual(wanted.neighbours, [SENDER]);
  const addPeers = t.mock.fn();
  const supplied = { content: { state: 'metadata', addPeers }, isSenderAccepted: true };
  for (const state of ['downloading', 'downloading', 'paused']) access.supply(supplied, { state, bytesPerSecond: 0 });
  access.offered(OFFER);
  access.supply(supplied, { state: 'paused', bytesPerSecond: 0 });
  const tries = addPeers.mock.calls.flatMap((call) => call.arguments[0]).filter(({ isWaiting }) => isWaiting);
  assert.deepEqual(tries, [{ ...SENDER, isWaiting: true }]);
});
