import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { DatagramRoute } from './datagram-route.ts';

const SENDER = { host: '192.0.2.1', port: 6881 };
const MAILBOX = { ...SENDER, port: 7070 };
const OFFER = { infoHash: new Uint8Array(20), name: 'exam', size: 1, mode: 'plain', from: 'ann', port: SENDER.port };

function openRoute(t) {
  const { scope, clock } = testScope(t);
  const send = t.mock.fn();
  const admit = t.mock.fn();
  const peer = { discovery: { neighbours: { admit } } };
  const route = new DatagramRoute(SENDER, { scope, key: null, downloads: '/in', peer, listener: { send } });
  const repeat = async (state, supplied) => {
    await clock.advance(1_000);
    route.heard(OFFER, MAILBOX);
    route.report({ state, bytesPerSecond: 0 }, supplied);
  };
  return { route, send, admit, repeat };
}

test('a download starts with its sender, tries it again while it receives nothing, and reports only news unasked', async (t) => {
  const { route, send, admit, repeat } = openRoute(t);
  await repeat('asked');
  assert.equal(admit.mock.callCount(), 0);
  const { wanted } = await route.withAccess(route.arrivalOf(OFFER), async (arrival) => arrival);
  assert.deepEqual(admit.mock.calls[0].arguments, [SENDER]);
  assert.deepEqual(wanted.neighbours, [SENDER]);
  const addPeers = t.mock.fn();
  const supplied = { content: { state: 'metadata', addPeers }, isSenderAccepted: true };
  await repeat('downloading', supplied);
  send.mock.resetCalls();
  for (const state of ['downloading', 'downloading', 'paused']) route.report({ state, bytesPerSecond: 0 }, supplied);
  assert.equal(send.mock.callCount(), 1);
  await repeat('paused', supplied);
  const tries = addPeers.mock.calls.flatMap((call) => call.arguments[0]).filter(({ isWaiting }) => isWaiting);
  assert.deepEqual(tries, [{ ...SENDER, isWaiting: true }]);
});

test('only the echo of its own challenge proves an offer', async (t) => {
  const { route, send, repeat } = openRoute(t);
  await repeat('asked');
  route.heard({ ...OFFER, echo: new Uint8Array(8) }, MAILBOX);
  assert.equal(route.isProven, false);
  route.heard({ ...OFFER, echo: send.mock.calls[0].arguments[0].challenge }, MAILBOX);
  assert.equal(route.isProven, true);
});
