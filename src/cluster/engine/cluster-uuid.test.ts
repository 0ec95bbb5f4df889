import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isEarlier, isSuccessor, newClusterId, successorId } from './cluster-uuid.ts';

test('orders clusters by the time of founding, and IDs of the same moment still differ', () => {
  const first = newClusterId(Date.UTC(2026, 10, 22));
  const second = newClusterId(Date.UTC(2026, 10, 22) + 1);
  assert.match(first, /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
  assert.ok(isEarlier(first, second));
  assert.ok(!isEarlier(second, first));
  assert.ok(!isEarlier(first, first));
  assert.equal(new Set(Array.from({ length: 1_000 }, () => newClusterId(7))).size, 1_000);
});

test('a restored cluster succeeds those that its data came from, even if the clock is behind', () => {
  const original = newClusterId(5_000);
  const restored = successorId(original, 1_000);
  const again = successorId(restored, 9_000);
  assert.match(restored, /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
  assert.ok(isSuccessor(restored, original) && isSuccessor(again, restored) && isSuccessor(again, original));
  assert.ok(!isSuccessor(original, restored) && !isSuccessor(original, original));
  assert.ok(!isSuccessor(newClusterId(9_000), original));
});
