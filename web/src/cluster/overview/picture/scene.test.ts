import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterOf, member, timelineOf } from '../testing/made-up-cluster.ts';
import { lastFailover, STEP_MS } from './failover.ts';
import { type SceneFacts, sceneOf } from './scene.ts';

const DEAD = { alive: false, connection: null };
const AFTER_FAILOVER: SceneFacts = {
  cluster: clusterOf([member('a', DEAD), member('b', { role: 'master' }), member('c')], { master: 'b', self: 'c' }),
  failover: lastFailover(timelineOf('master a, died a, voted b, master b')),
  now: 10,
  isConnected: true,
};

function rolesWith(facts: Partial<SceneFacts>): string {
  const { mode, members } = sceneOf({ ...AFTER_FAILOVER, ...facts });
  return `${mode}: ${members.map(({ role }) => role).join(' ')}`;
}

test('replays a failover, says so, and returns to the present', () => {
  assert.equal(rolesWith({}), 'replay: dead slave slave');
  assert.equal(rolesWith({ now: 10 + STEP_MS }), 'replay: dead candidate slave');
  assert.equal(rolesWith({ now: 10 + 2 * STEP_MS }), 'live: dead master slave');
});

test('a new slave that was quicker than the replay waits for its step', () => {
  const failover = lastFailover(timelineOf('master a, died a, master b, joined c, promoted c'));
  assert.equal(rolesWith({ failover, now: 10 + STEP_MS }), 'replay: dead master');
  assert.equal(rolesWith({ failover, now: 10 + 2 * STEP_MS }), 'replay: dead master learner');
  assert.equal(rolesWith({ failover, now: 10 + 3 * STEP_MS }), 'live: dead master slave');
});

test('an old failover is no longer shown', () => {
  assert.deepEqual(sceneOf({ ...AFTER_FAILOVER, now: 3_600_000 }).steps, []);
});

test('a replay ends when the connection or the majority is lost', () => {
  assert.equal(rolesWith({ isConnected: false }), 'stale: dead master slave');
  const cluster = clusterOf([member('a', DEAD), member('b', DEAD), member('c')], { master: null, self: 'c' });
  assert.equal(rolesWith({ cluster }), 'live: dead dead slave');
  assert.match(sceneOf({ ...AFTER_FAILOVER, cluster }).description, /needs 2 of the 3/);
});

test('names the broker, lag, missing votes, and what is unknown', () => {
  const cluster = clusterOf([
    member('a', { role: 'master', connection: null }),
    member('b', { connection: 'broker', lag: 1_200 }),
    member('c', { ...DEAD, lastKeepaliveMs: Number.MAX_SAFE_INTEGER }),
    member('d', { connection: 'broker', role: 'learner', voter: false }),
  ]);
  const { network, members, description } = sceneOf({ ...AFTER_FAILOVER, cluster, failover: [] });
  assert.equal(network, 'Keepalives through the JMS broker');
  assert.equal(description, 'a is the master. 1 slave keeps a copy of its data.');
  assert.deepEqual(
    members.map(({ activity, keepalive }) => `${activity}; ${keepalive}`),
    [
      'answers the peers; this instance',
      '1,200 changes behind; 10 ms ago',
      'does not respond; never heard',
      'no lag, no vote; 10 ms ago',
    ],
  );
});
