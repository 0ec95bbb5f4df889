import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pausedTrackerLines } from './tracker-lines.ts';

const lastAnnounce = Date.UTC(2027, 0, 8, 12, 30, 5, 400);
const trackers = [
  { url: 'udp://cluster:6969', isCluster: true, message: 'no answer', lastAnnounce },
  { url: 'http://site/***/announce', message: 'the tracker refused: banned', lastAnnounce },
  { url: 'http://fine/announce', message: null, lastAnnounce },
  { url: 'wss://other', message: 'this is no valid address', lastAnnounce: null },
];

test("a paused item shows its trackers' messages with their times, and a running one does not", () => {
  assert.deepEqual(pausedTrackerLines({ state: 'paused', name: 'film', trackers }), [
    'film: last announce to http://site/***/announce at 2027-01-08T12:30:05Z: the tracker refused: banned',
  ]);
  assert.deepEqual(pausedTrackerLines({ state: 'seeding', name: 'film', trackers }), []);
});
