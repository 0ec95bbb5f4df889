import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ENOUGH_NEIGHBOURS, FIRST_NEIGHBOURS } from '../../../peer/swarm/neighbours/neighbour-graph.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { PeerExchange } from './peer-exchange.ts';

/** Thirty recipients, each with its index as its port. `told` has `isNewcomer` by the port of each neighbour. */
function crowd(t: TestContext, isComplete: (index: number) => boolean, needsSwarm = () => true) {
  const exchange = new PeerExchange(needsSwarm, testScope(t).scope.random.next);
  const all = Array.from({ length: 30 }, (_, port) => {
    const told = new Map<number, boolean>();
    const send = ({ peers, isNewcomer }) => {
      for (const peer of peers) told.set(peer.port, isNewcomer);
    };
    const report = isComplete(port) ? { state: 'done' } : undefined;
    return { told, channel: { send }, endpoint: { host: '192.0.2.1', port }, report };
  });
  for (const recipient of all) exchange.join(recipient);
  return { exchange, all };
}

test('complete recipients meet the others once a swarm is needed, and one of each pair connects', (t) => {
  let needsSwarm = false;
  const { exchange, all } = crowd(
    t,
    (index) => index % 2 === 0,
    () => needsSwarm,
  );
  exchange.repeat();
  assert.ok(all.every(({ told }) => told.size === 0));
  needsSwarm = true;
  exchange.update();
  for (const { told, endpoint } of all) {
    assert.ok(told.size > 0 && told.size <= ENOUGH_NEIGHBOURS);
    for (const [other, connects] of told) assert.equal(all[other].told.get(endpoint.port), !connects);
  }
});

test('one complete recipient gets a few neighbours', (t) => {
  const { all } = crowd(t, (index) => index === 0);
  const [complete, ...others] = all;
  const first = [...complete.told.keys()];
  assert.ok(first.length >= FIRST_NEIGHBOURS && first.length <= ENOUGH_NEIGHBOURS);
  assert.deepEqual(new Set(others.flatMap(({ told }) => [...told.keys()])), new Set([0]));
});

test('a few complete recipients help one that is behind', (t) => {
  const { exchange, all } = crowd(t, () => false);
  const [behind, ...others] = all;
  exchange.repeat();
  assert.equal(behind.told.size, 0);
  for (const each of others) each.report = { state: 'done' };
  exchange.repeat();
  exchange.repeat();
  assert.equal(behind.told.size, FIRST_NEIGHBOURS);
  assert.deepEqual(new Set(others.flatMap(({ told }) => [...told.keys()])), new Set([0]));
});
