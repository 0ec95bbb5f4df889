import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeLevels, FeatureLevels } from './feature-levels.ts';

const LEVELS = { supported: 4, cluster: 4 };

function connected() {
  const peer = { cluster: 'films', incarnation: { member: 'b' } };
  const levels = new FeatureLevels({ peers: () => [peer], send() {} }, LEVELS);
  levels.connected(peer, 0);
  return { peer, levels, isTooOld: () => levels.tooOld('films', 4, 60_000).includes(peer) };
}

test('an instance that stalls just after it has connected is not called too old', () => {
  const { peer, levels, isTooOld } = connected();
  assert.equal(isTooOld(), false);
  levels.heard(peer, encodeLevels(LEVELS), 60_000);
  levels.spoke(peer);
  assert.equal(isTooOld(), false);
});

test('one that asks to join without naming its level is', () => {
  const { peer, levels, isTooOld } = connected();
  levels.spoke(peer);
  assert.equal(isTooOld(), true);
});
