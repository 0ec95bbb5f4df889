import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryTracker, otherMember } from '../../../test/harness/memory-tracker.ts';
import { KnownMembers } from './known-members.ts';

const START = 1_000_000;

test('keeps the last keepalive time of a member that has been silent for long', () => {
  const tracker = new MemoryTracker();
  const known = new KnownMembers();
  tracker.others = [otherMember({ lastKeepaliveMs: 50 })];
  known.update(tracker.status(), START);
  tracker.others = [otherMember({ alive: false, lastKeepaliveMs: Number.MAX_SAFE_INTEGER })];
  known.update(tracker.status(), START + 70_000);
  const [, shown] = known.complete(tracker.status(), START + 70_000).members;
  assert.equal(shown.lastKeepaliveMs, 70_050);
});
