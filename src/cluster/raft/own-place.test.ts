import assert from 'node:assert/strict';
import { test } from 'node:test';
import { membershipOf } from '../consensus/membership.ts';
import { OwnPlace } from './own-place.ts';

/** Returns a function that shows the member a membership, with one letter for each member, and tells whether it is still joining. */
function joining(self) {
  const place = new OwnPlace(self);
  return (voters, learners, { index, commitIndex = index, masterCommit = commitIndex, unreached = [] }) => {
    const membership = membershipOf([...voters], [...learners]);
    place.update({ membership: { membership, index }, commitIndex }, () =>
      masterCommit === null ? undefined : { commitIndex: masterCommit, unreached },
    );
    return place.isJoining;
  };
}

test('a replacement has joined only when the removal of the dead voter is committed', () => {
  const isJoining = joining('d');
  assert.equal(isJoining('abc', '', { index: 1 }), true);
  assert.equal(isJoining('abc', 'd', { index: 2 }), false, 'it is a spare');
  assert.equal(isJoining('abcd', '', { index: 3 }), true);
  assert.equal(isJoining('abd', '', { index: 4, commitIndex: 3 }), true);
  assert.equal(isJoining('abd', '', { index: 4 }), false);
});

test('a survivor keeps its place during the replacement of another voter', () => {
  const isJoining = joining('a');
  assert.equal(isJoining('abc', '', { index: 1 }), false);
  assert.equal(isJoining('abcd', '', { index: 3, commitIndex: 2 }), false);
  assert.equal(isJoining('abd', '', { index: 4, commitIndex: 3, masterCommit: null }), false);
});

test('a member that was removed while it was away does not trust its old vote', () => {
  const isJoining = joining('c');
  assert.equal(isJoining('abc', '', { index: 1, masterCommit: null }), true);
  assert.equal(isJoining('abc', '', { index: 1, masterCommit: 5 }), true);
  assert.equal(isJoining('abd', 'c', { index: 5 }), false);
});

test('a restarted voter must once reach the voters that the master reaches', () => {
  const isJoining = joining('c');
  assert.equal(isJoining('abc', 'd', { index: 1, unreached: ['b'] }), true);
  assert.equal(isJoining('abc', 'd', { index: 1, unreached: ['d'] }), false, 'a spare elects nobody');
  assert.equal(isJoining('abc', 'd', { index: 1, unreached: ['b'] }), false, 'it noticed a death before the master');
});
