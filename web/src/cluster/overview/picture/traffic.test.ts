import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_TRAFFIC, nextTraffic } from './traffic.ts';

const COUNTED = { id: 'a', multicastRequests: 9, multicastReplies: 0, prepareIndex: 5, readyIndex: 5, commitIndex: 5 };

/** Returns the counters that move after these surveys. */
function moving(...surveys) {
  const counters = Object.entries(surveys.reduce(nextTraffic, NO_TRAFFIC).get('a'));
  return counters.filter(([, { hasGrown }]) => hasGrown).map(([name]) => name);
}

test('only a counter that has grown moves', () => {
  const later = { ...COUNTED, multicastRequests: 10, prepareIndex: 6 };
  assert.deepEqual(moving([COUNTED], [later]), ['multicastRequests', 'prepareIndex']);
  assert.deepEqual(moving([COUNTED], [later], [later]), []);
});

test('nothing moves at the first report, after a gap, or after a restart', () => {
  assert.deepEqual(moving([COUNTED]), []);
  assert.deepEqual(moving([COUNTED], [], [{ ...COUNTED, commitIndex: 6 }]), []);
  assert.deepEqual(moving([COUNTED], [{ ...COUNTED, multicastRequests: 1 }]), []);
});
