import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Emitter } from '../../runtime/emitter.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { ReceivedOffer } from './received-offer.ts';

test('a download starts with its sender, tries it again while it receives nothing, and reports only news unasked', async (t) => {
  const { scope, clock } = testScope(t);
  const sender = { host: '192.0.2.1', port: 6881 };
  const changes = new Emitter();
  const send = t.mock.fn();
  const content = { state: 'metadata', on: changes.on.bind(changes), addPeers: t.mock.fn() };
  const download = t.mock.fn(async () => content);
  const admit = t.mock.fn();
  const contents = { all: [], download, get: () => (download.mock.callCount() > 0 ? content : undefined) };
  const offer = { infoHash: new Uint8Array(20), name: 'exam', size: 1, from: 'ann', port: sender.port };
  const received = new ReceivedOffer(offer, sender.host, {
    scope,
    key: null,
    downloads: '/in',
    peer: { contents, discovery: { neighbours: { admit } } },
    listener: { reportOf: (...parts) => parts.at(-1), send },
    isOfferedPrivately: () => false,
  });
  const repeat = async () => {
    await clock.advance(1_000);
    received.heardInDatagram(offer, { ...sender, port: 7070 }, true);
  };
  await repeat();
  assert.equal(admit.mock.callCount(), 0);
  await received.accept();
  assert.deepEqual(admit.mock.calls[0].arguments, [sender]);
  assert.deepEqual(download.mock.calls[0].arguments[0].neighbours, [sender]);
  await repeat();
  send.mock.resetCalls();
  for (const state of ['checking', 'downloading', 'paused']) {
    content.state = state;
    changes.emit({ type: 'state' });
  }
  assert.equal(send.mock.callCount(), 1);
  await repeat();
  const tries = content.addPeers.mock.calls.flatMap((call) => call.arguments[0]);
  assert.deepEqual(tries, [{ ...sender, isWaiting: true }]);
});
