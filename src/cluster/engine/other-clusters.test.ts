import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FOREIGN_REPORT_MS } from '../transport/member-transport.ts';
import { newClusterId, successorId } from './cluster-uuid.ts';
import { OtherClusters } from './other-clusters.ts';

test('reports only a cluster that was founded earlier, and only while it is in reach', () => {
  let now = 0;
  const others = new OtherClusters(() => now);
  const [first, own, last] = [1, 2, 3].map((time) => newClusterId(time));
  others.met(last, '10.0.0.3');
  assert.equal(others.earlierThan(own), undefined);
  others.met(first, '10.0.0.1');
  assert.equal(others.earlierThan(own), '10.0.0.1');
  assert.equal(others.earlierThan(first), undefined);
  now += FOREIGN_REPORT_MS;
  assert.equal(others.earlierThan(own), '10.0.0.1');
  others.met(first, '10.0.0.1');
  now += FOREIGN_REPORT_MS;
  assert.equal(others.earlierThan(own), '10.0.0.1');
  now += FOREIGN_REPORT_MS;
  assert.equal(others.earlierThan(own), undefined);
});

test('describes the newest successor, before a named cluster and before the one that was met last', () => {
  let now = 0;
  const others = new OtherClusters(() => now++);
  const own = newClusterId(1);
  const named = { cluster: newClusterId(2), host: '10.0.0.2', port: 2 };
  others.met(newClusterId(3), '10.0.0.3', 3);
  assert.deepEqual(others.describe(own), { address: '10.0.0.3', memberPort: 3, isNamed: false });
  assert.deepEqual(others.describe(own, named), { address: '10.0.0.2', memberPort: 2, isNamed: true });
  const clusterId = successorId(own, 5);
  others.met(clusterId, '10.0.0.5', 5);
  others.met(successorId(own, 4), '10.0.0.4', 4);
  const newest = { address: '10.0.0.5', memberPort: 5, isNamed: false, clusterId, relation: 'successor' };
  assert.deepEqual(others.describe(own, named), newest);
});

test('forgets the old cluster as soon as its instance has joined this one', () => {
  const others = new OtherClusters(() => 0);
  const old = newClusterId(1);
  const own = successorId(old);
  others.met(old, '10.0.0.1', 6968);
  others.left('10.0.0.1', 7000);
  assert.equal(others.describe(own)?.relation, 'predecessor');
  others.left('10.0.0.1', 6968);
  assert.deepEqual([others.describe(own), others.earlierThan(own)], [undefined, undefined]);
});
