import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Version } from '../../peer/base/versions/version.ts';
import type { SeededContent } from '../../peer/discovery/directory.ts';
import { wholeVersions } from './whole-version.ts';

const version = (number: number, key = 'ours', sha1 = `${key} ${number}`) => ({ key, number, sha1 }) as Version;
const nearby = (each: Version): SeededContent => ({ sha1: each.sha1, versions: [each], listedKey: undefined });
const listed = (sha1: string, listedKey?: string): SeededContent => ({ sha1, versions: [], listedKey });
const NEWEST = version(9);
const chosen = (seeded: SeededContent[], above: number) => wholeVersions(seeded, NEWEST, above).map(({ sha1 }) => sha1);

test('offers the versions of the key between the present and the newest one, the highest first', () => {
  const seeded = [version(2), version(3), version(4), version(7), version(8, 'other'), NEWEST].map(nearby);
  assert.deepEqual(chosen(seeded, 3), ['ours 7', 'ours 4']);
});

test('leaves out a version with the torrent of the newest one', () => {
  assert.deepEqual(chosen([nearby(version(8, 'ours', NEWEST.sha1)), listed(NEWEST.sha1, 'ours')], 0), []);
});

test('offers a listed content, whose number is unknown, only to a follower that has no version', () => {
  const seeded = [listed('listed', 'ours'), listed('namesake', 'other'), nearby(version(5))];
  assert.deepEqual([chosen(seeded, 0), chosen(seeded, 1)], [['listed', 'ours 5'], ['ours 5']]);
});

test('offers a content last whose key the cluster does not know', () => {
  const seeded = [listed('unknown'), listed('listed', 'ours'), nearby(version(5)), nearby(version(6, 'other'))];
  assert.deepEqual([chosen(seeded, 0), chosen(seeded, 1)], [['listed', 'ours 5', 'unknown'], ['ours 5']]);
});
