import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OtherCluster } from '../replicated-log.ts';
import { newClusterId } from './cluster-uuid.ts';
import { Replacement, STARTING_MS, type Surroundings } from './replacement.ts';

const STARTED_AT = 1_000_000;
const restoredAt = (unixMs: number): OtherCluster => ({
  address: '192.0.2.1',
  memberPort: 6_968,
  isNamed: false,
  clusterId: newClusterId(unixMs),
  relation: 'successor',
});
const BEFORE = restoredAt(STARTED_AT - 1);
const AFTER = restoredAt(STARTED_AT + 1);

/** Returns a function that tells whether the instance gives way after another look. */
function starting() {
  const replacement = new Replacement(STARTED_AT);
  return (now: number, { other, ...surroundings }: { other?: OtherCluster } & Partial<Surroundings>) => {
    replacement.look(other, { hasMaster: false, isMaster: false, hasCompany: false, ...surroundings }, now);
    return replacement.successor !== undefined;
  };
}

test('an instance without a master gives way to a successor at any time, and stays so when that is gone', () => {
  const givesWay = starting();
  assert.equal(givesWay(0, { other: { ...BEFORE, relation: 'predecessor' } }), false);
  assert.equal(givesWay(10 * STARTING_MS, { other: AFTER }), true);
  assert.equal(givesWay(100 * STARTING_MS, {}), true);
});

test('an election at the start does not make a replaced cluster a running one', () => {
  const givesWay = starting();
  givesWay(0, { hasMaster: true });
  assert.equal(givesWay(100, { hasMaster: true, other: BEFORE }), true);
  assert.equal(givesWay(10 * STARTING_MS, { other: BEFORE }), true);
});

test('a cluster that runs never gives way, even when it loses its master', () => {
  const givesWay = starting();
  givesWay(0, { hasMaster: true });
  assert.equal(givesWay(100, { hasMaster: true, other: AFTER }), false);
  givesWay(STARTING_MS, { hasMaster: true });
  assert.equal(givesWay(STARTING_MS + 1, { other: BEFORE }), false);
});

test('an instance returns to a cluster that runs without it', () => {
  const givesWay = starting();
  assert.equal(givesWay(0, { other: BEFORE, hasCompany: true }), true);
  assert.equal(givesWay(100, { other: BEFORE, hasMaster: true }), true);
  assert.equal(givesWay(100 + STARTING_MS, { other: BEFORE, hasMaster: true }), false);
});

test('an instance that restarts beside a master keeps voting, unless that master gives way too', () => {
  const givesWay = starting();
  assert.equal(givesWay(0, { other: BEFORE }), true);
  assert.equal(givesWay(100, { other: BEFORE, hasMaster: true, hasCompany: true }), false);
  assert.equal(givesWay(200, { other: BEFORE, hasCompany: true }), true);
});

test('an instance that becomes the master while it starts gives way, in whichever order it meets the others', () => {
  const master = { hasMaster: true, isMaster: true };
  const beginnings = [
    [master, { ...master, hasCompany: true }],
    [{ ...master, hasCompany: true }],
    [
      { hasMaster: true, hasCompany: true },
      { ...master, hasCompany: true },
    ],
  ];
  for (const beginning of beginnings) {
    const givesWay = starting();
    for (const [now, surroundings] of beginning.entries()) givesWay(now, surroundings);
    assert.equal(givesWay(100, { ...master, hasCompany: true, other: BEFORE }), true);
  }
});
