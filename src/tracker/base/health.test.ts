import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryTracker, otherMember } from '../../../test/harness/memory-tracker.ts';
import { findDelay, findObstacle } from './health.ts';

const VOTER = { voter: true };
const DEAD = { voter: true, alive: false };
const LEARNER = { voter: false };

/** The status at an instance that reaches the master. */
function statusOf(own, ...others) {
  const members = [own, VOTER, ...others].map((told, i) => otherMember({ id: `id-${i}`, ...told }));
  return { ...new MemoryTracker().status(), self: 'id-0', master: 'id-1', members };
}

test('an instance whose vote is missing serves clients, but is not ready', () => {
  for (const status of [statusOf(LEARNER, VOTER, DEAD), statusOf(LEARNER, VOTER, VOTER, VOTER, DEAD)]) {
    assert.equal(findDelay(status, false)?.code, 'NOT_VOTING');
    assert.equal(findObstacle(status, false), undefined);
  }
});

test('a new voter is not ready while the change of the membership is incomplete', () => {
  assert.equal(findDelay({ ...statusOf(VOTER, VOTER, DEAD), isJoining: true }, false)?.code, 'CATCHING_UP');
});

test('the survivors of a failure are ready, and so is a spare that is not needed', () => {
  assert.equal(findDelay(statusOf(VOTER, DEAD), false), undefined);
  assert.equal(findDelay(statusOf(VOTER, DEAD, LEARNER), false), undefined);
  assert.equal(findDelay(statusOf(LEARNER, VOTER, VOTER, { ...LEARNER, alive: false }), false), undefined);
});

test('the second of two instances is ready, also after its disk was replaced', () => {
  assert.equal(findDelay(statusOf(LEARNER), false), undefined);
  const replaced = { ...statusOf({ ...LEARNER, alive: false }, LEARNER), self: 'id-2' };
  assert.equal(findDelay(replaced, false), undefined);
});

test('of three instances, not all are ready while only one votes', () => {
  const codes = ['id-0', 'id-2'].map((self) => findDelay({ ...statusOf(LEARNER, LEARNER), self }, false)?.code);
  assert.deepEqual(codes, [undefined, 'NOT_VOTING']);
});
