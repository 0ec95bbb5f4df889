import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '../../../../src/api/schemas.ts';
import { LAGGING_ENTRIES } from '../../../../src/api/warnings/cluster-warnings.ts';
import { commitRuleText, healthOf } from './cluster-health.ts';
import { clusterOf, member } from './testing/made-up-cluster.ts';

const kinds = (cluster: Cluster) => healthOf(cluster).warnings.map(({ kind }) => kind);

test('three members in agreement are healthy and can lose one', () => {
  const { state, quorum, maySpare, warnings } = healthOf(clusterOf([member('a'), member('b'), member('c')]));
  assert.deepEqual([state, quorum, maySpare, warnings], ['healthy', 2, 1, []]);
});

test('reports a dead member, after which three voters cannot lose another', () => {
  const health = healthOf(clusterOf([member('a'), member('b', { alive: false }), member('c')]));
  assert.deepEqual([health.state, health.maySpare], ['degraded', 0]);
  assert.deepEqual(
    health.warnings.map(({ kind }) => kind),
    ['dead'],
  );
});

test('reports a lost quorum before everything else', () => {
  const dead = { alive: false };
  const health = healthOf(clusterOf([member('a'), member('b', dead), member('c', dead)], { master: null }));
  assert.equal(health.state, 'no-quorum');
  assert.deepEqual(
    health.warnings.map(({ kind }) => kind),
    ['no-quorum', 'dead', 'dead'],
  );
});

test('reports an instance that waits to join, which has no quorum to lose', () => {
  assert.deepEqual(kinds(clusterOf([member('a', { voter: false })], { master: null, quorum: 1 })), ['joining']);
});

test('reports an election while a majority has no master', () => {
  const cluster = clusterOf([member('a', { alive: false }), member('b'), member('c')], { master: null });
  assert.equal(healthOf(cluster).state, 'electing');
  assert.deepEqual(kinds(cluster), ['election', 'dead']);
});

test('reports a voter that has lacked one entry for seconds, unless another warning says why', () => {
  const stuck = { lag: 1, isBehind: true, appliedIndex: 3, stateHash: 'bb' };
  assert.deepEqual(kinds(clusterOf([member('a'), member('b', stuck)])), ['lagging']);
  assert.deepEqual(kinds(clusterOf([member('a'), member('b', { ...stuck, problems: ['disk-hangs'] })])), ['problem']);
  assert.deepEqual(kinds(clusterOf([member('a', { problems: ['no-room-to-copy'] }), member('b', stuck)])), ['problem']);
});

test('reports a voter that is far behind, but not a learner that is catching up', () => {
  const behind = { lag: LAGGING_ENTRIES + 1, appliedIndex: 3, stateHash: 'bb' };
  assert.deepEqual(kinds(clusterOf([member('a'), member('b', behind)])), ['lagging']);
  assert.deepEqual(
    kinds(
      clusterOf([member('a'), member('b', { ...behind, voter: false, role: 'learner' }), member('c'), member('d')]),
    ),
    [],
  );
  assert.deepEqual(kinds(clusterOf([member('a'), member('b', { ...behind, lag: LAGGING_ENTRIES })])), []);
});

test('reports a different state hash only at the same index', () => {
  assert.deepEqual(kinds(clusterOf([member('a'), member('b', { stateHash: 'bb' })])), ['diverged']);
  assert.deepEqual(kinds(clusterOf([member('a'), member('b', { stateHash: 'bb', appliedIndex: 99 })])), []);
  assert.deepEqual(kinds(clusterOf([member('a'), member('b', { stateHash: '' })])), []);
});

test('reports an earlier cluster of the same name', () => {
  assert.deepEqual(kinds(clusterOf([member('a')], { earlierCluster: '192.0.2.7:6969' })), ['earlier-cluster']);
});

test('says who must agree to a change', () => {
  const textOf = (commit, quorum = 2) => {
    const members = ['a', 'b', 'c'].map((name) => ({ name, voter: true, commit, isLeftOut: name === 'c' }));
    return commitRuleText({ commit: commit ?? 'majority', quorum, members });
  };
  assert.equal(textOf('majority'), 'Commit rule majority: 2 of 3 must agree');
  assert.equal(textOf('all'), 'Commit rule all: every voter must agree, except c');
  assert.equal(textOf(undefined, 1), 'Commit rule: a majority of etcd must agree');
});
