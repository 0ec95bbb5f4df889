import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RoundTrips } from './round-trips.ts';

test('each new result is reported immediately, so that a slow first measurement does not linger', () => {
  const peer = { incarnation: {} };
  const sent = [];
  const transport = { peers: () => [peer], queuedBytes: () => 0, send: (_to, _kind, body) => sent.push(body) };
  const reported = [];
  const trips = new RoundTrips(transport, () => reported.push(trips.of(peer)));
  const other = new RoundTrips(transport, () => assert.fail('a question is no result'));
  let now = 0;
  const measure = (ms) => {
    now += 1_000;
    trips.measure(now);
    other.heard(peer, sent.pop(), now);
    trips.heard(peer, sent.pop(), now + ms);
  };
  for (const ms of [80, 1, 30]) measure(ms);
  assert.deepEqual(reported, [80, 1]);
  for (let i = 0; i < 7; i++) measure(40);
  assert.deepEqual(reported, [80, 1, 30]);
});
