import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FollowerStatus } from '../../../sharing/base/peer-control.ts';
import { textWidth } from '../../terminal/text-width.ts';
import { followerLines } from './follower-lines.ts';

const follower = (name: string, version: number | null, more: Partial<FollowerStatus> = {}): FollowerStatus => ({
  ...{ id: name, name, host: '192.0.2.1', version, state: 'current', problem: null, lastSeen: 0 },
  ...more,
});
const FOLLOWERS = [follower('a', 3), follower('b', 2, { state: 'failed', problem: 'DISK_FULL' }), follower('c', 3)];

test('lists the followers that are behind first, and counts the others', () => {
  const lines = followerLines('lesson', FOLLOWERS, 3, 10);
  assert.match(lines[1], /^b +192\.0\.2\.1 +2 +has a problem: disk full$/);
  assert.match(lines[2], /^a .* up to date$/);
  assert.equal(lines.at(-1), '2 of 3 followers have version 3 of lesson');
  assert.deepEqual(followerLines('lesson', [], 3, 10), ['no machine follows lesson yet']);
});

test('says who is away, edited or behind, before those that are up to date', () => {
  const followers = [
    follower('a', 3),
    follower('b', 3, { state: 'away' }),
    follower('c', 3, { problem: 'EDITED' }),
    follower('d', 3, { state: 'failed', problem: 'EDITED' }),
    follower('e', 2),
  ];
  const lines = followerLines('lesson', followers, 3, 10);
  const states = lines.slice(1, -1).map((line) => line.split(/ {2,}/).at(-1));
  assert.deepEqual(states, ['behind', 'away', 'edited', 'edited', 'up to date']);
  assert.equal(lines.at(-1), '4 of 5 followers have version 3 of lesson; 1 away; 2 edited');
});

test('a follower that has gone back to its previous version has no problem', () => {
  const lines = followerLines('lesson', [follower('a', null, { state: 'failed', problem: 'REPLACED' })], 3, 10);
  assert.match(lines[1], /behind by choice$/);
});

test('never takes more rows than there are', () => {
  for (const rows of [1, 2, 3, 4, 5]) assert.ok(followerLines('lesson', FOLLOWERS, 3, rows).length <= rows);
  assert.equal(followerLines('lesson', FOLLOWERS, 3, 4)[2], 'and 2 more');
});

test('a machine that was asked to follow, and is off, has a row with the reason', () => {
  const off = { name: 'd', host: null, text: 'no answer; it was last seen today' };
  const lines = followerLines('lesson', FOLLOWERS, 3, 10, [off]);
  assert.match(lines[1], /^d .* no answer; it was last seen today$/);
  assert.match(lines.at(-1), /; 1 missing$/);
});

test('long names fit 80 columns, and the counts stay', () => {
  for (const name of ['x'.repeat(200), '日'.repeat(80)]) {
    const lines = followerLines(name, [follower(name, 3, { state: 'away' })], 3, 10);
    for (const line of [...lines, ...followerLines(name, [], 3, 10)]) assert.ok(textWidth(line) <= 80, line);
    assert.match(lines.at(-1), /…; 1 away$/);
  }
});
