import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterOf, member } from '../overview/testing/made-up-cluster.ts';
import { comparisonsOf, verdictOf } from './agreement.ts';

/** Returns the verdict at an instance that has these other members. */
function verdict(...others) {
  const cluster = clusterOf([member('a'), ...others.map((facts, i) => member(`b${i}`, facts))]);
  const members = others.flatMap(({ data }, i) => (data ? [{ id: `b${i}`, index: 7, data }] : []));
  return verdictOf(comparisonsOf(cluster, { members }));
}

const SAME = { data: 'same' };

test('all instances agree only if each was compared', () => {
  assert.equal(verdict(SAME, SAME), 'all-agree');
  assert.equal(verdict(SAME, { ...SAME, alive: false }), 'living-agree');
  assert.equal(verdict(SAME, { data: 'unknown' }), 'unknown');
  assert.equal(verdict(SAME, {}), 'unknown');
  assert.equal(verdict(SAME, { ...SAME, lag: 5_000 }), 'unknown');
  assert.equal(verdict({ alive: false }), 'alone');
  assert.equal(verdict(), 'alone');
});

test('a difference outweighs everything else', () => {
  assert.equal(verdict(SAME, {}, { data: 'different', lag: 5_000 }), 'different');
});
