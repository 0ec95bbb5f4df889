import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LevelGuard } from './level-guard.ts';

const old = { host: '192.0.2.1', cluster: 'forgotten', incarnation: { member: 'old' } };

function oldMemberFor({ membership = undefined, mayJoin = true }) {
  const guard = new LevelGuard({
    levels: { namedFor: () => 4, of: () => 4 },
    leastLevel: 5,
    membership: () => membership,
    living: () => [old],
    mayJoin: () => mayJoin,
    now: () => 0,
  });
  return guard.findOldMember();
}

test('an old instance stops a new one only if that may join its cluster', () => {
  assert.equal(oldMemberFor({ mayJoin: true }), old);
  assert.equal(oldMemberFor({ mayJoin: false }), undefined);
});

test('it stops a member only if it is a member too, and the cluster lacks the least level', () => {
  assert.equal(oldMemberFor({ membership: { level: 4, voters: ['new', 'old'], learners: [] } }), old);
  assert.equal(oldMemberFor({ membership: { level: 4, voters: ['new'], learners: [] } }), undefined);
  assert.equal(oldMemberFor({ membership: { level: 5, voters: ['new', 'old'], learners: [] } }), undefined);
});
