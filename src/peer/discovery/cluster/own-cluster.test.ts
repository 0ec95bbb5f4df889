import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TestClock } from '../../../runtime/testing/test-clock.ts';
import { TrackerFile } from '../trackers/tracker-memory.ts';
import { ClusterFile } from './cluster-file.ts';
import type { ClusterIdentity } from './cluster-identity.ts';
import type { ClusterLookup } from './cluster-sockets.ts';
import { NAMESAKE_AFTER_MS, OwnCluster, REPLACED_AFTER_MS } from './own-cluster.ts';

const clock = new TestClock();
const group = { host: '239.1.1.1', port: 1 };
const endpoint = { host: '192.0.2.1', port: 6969 };
const OURS = { name: 'ours', id: 'a', group: '239.1.1.1:1' };
const NAMESAKE = { ...OURS, id: 'b' };
const STRANGER = { ...OURS, name: 'theirs', id: 'c' };
const NEVER = Number.POSITIVE_INFINITY;
const answerOf = (identity: ClusterIdentity) => ({ endpoint, identity, isInGroup: true });

/** Returns after how much silence the peer takes this cluster. */
function takenAfter(own: OwnCluster, identity: ClusterIdentity): number {
  const times = [0, NAMESAKE_AFTER_MS - 1, NAMESAKE_AFTER_MS, 1e12];
  return times.find((silentMs) => own.objection(answerOf(identity), silentMs) === undefined) ?? NEVER;
}

test('takes a cluster of the same name after a while, and never one of another name', () => {
  const choices: Partial<ClusterLookup>[] = [{}, { isChosen: true }, { name: 'ours' }, { instances: [endpoint] }];
  for (const choice of choices) {
    const own = new OwnCluster({ group, ...choice }, clock);
    assert.equal(own.use(answerOf(OURS)), undefined);
    const withoutId = { ...OURS, id: undefined };
    const elsewhere = { ...STRANGER, group: '239.1.1.2:1' };
    assert.deepEqual(
      [OURS, withoutId, NAMESAKE, STRANGER, {}, elsewhere].map((identity) => takenAfter(own, identity)),
      [0, 0, NAMESAKE_AFTER_MS, NEVER, NEVER, NEVER],
      JSON.stringify(choice),
    );
  }
});

test('a cluster of the same name replaces the own one after an hour', () => {
  const own = new OwnCluster({ group }, clock);
  own.use(answerOf(OURS));
  assert.equal(own.use(answerOf(NAMESAKE))?.type, 'cluster adopted');
  // The next master of the adopted cluster is no news.
  assert.deepEqual([takenAfter(own, { ...NAMESAKE }), own.use(answerOf({ ...NAMESAKE }))], [0, undefined]);
  clock.tick(REPLACED_AFTER_MS);
  assert.deepEqual([own.adoption, own.isOwn(NAMESAKE)], [undefined, true]);
});

test('does not leave a cluster on loopback for one of the same name in the network', () => {
  const own = new OwnCluster({ group }, clock);
  const here = { host: '127.0.0.1', port: 6969 };
  own.use({ ...answerOf(OURS), endpoint: here });
  assert.match(String(own.objection(answerOf(NAMESAKE), 1e12)), /start again with --tracker 192\.0\.2\.1:6969$/);
  assert.equal(own.objection({ ...answerOf(NAMESAKE), endpoint: here }, NAMESAKE_AFTER_MS), undefined);
  assert.equal(takenAfter(own, OURS), 0);
});

test('leaves a cluster that never said its name only for one at the same address', () => {
  const own = new OwnCluster({ group }, clock);
  own.use(answerOf({}));
  assert.equal(takenAfter(own, OURS), NAMESAKE_AFTER_MS);
  const elsewhere = { ...answerOf(STRANGER), endpoint: { ...endpoint, host: '192.0.2.2' } };
  assert.match(String(own.objection(elsewhere, 1e12)), /start again with --cluster theirs$/);
});

test('remembers its own cluster for the next start in the same group, until the user names another', () => {
  const path = join(temporaryFolder(), 'cluster.json');
  const start = (choice: Partial<ClusterLookup> = {}) =>
    new OwnCluster({ group, lastCluster: new ClusterFile(path, group), ...choice }, clock);
  writeFileSync(path, 'damaged');
  const first = start();
  assert.equal(first.identity, undefined);
  first.use(answerOf(OURS));
  assert.deepEqual([takenAfter(start(), OURS), takenAfter(start(), STRANGER)], [0, NEVER]);
  assert.equal(new ClusterFile(path, { ...group, port: 2 }).name, undefined);
  start({ name: 'theirs' }).use(answerOf(STRANGER));
  assert.equal(takenAfter(start(), STRANGER), 0);
});

test('takes a remembered tracker of another group only if the user once named it', () => {
  const memory = new TrackerFile(join(temporaryFolder(), 'trackers.json'), group);
  const distant = { ...OURS, group: '239.2.2.2:2' };
  memory.add(endpoint);
  assert.equal(takenAfter(new OwnCluster({ group, memory }, clock), distant), NEVER);
  memory.add(endpoint, true);
  // Later runs find it by themselves, and others too.
  for (const tracker of [{ ...endpoint, port: 1 }, endpoint]) memory.add(tracker);
  assert.equal(takenAfter(new OwnCluster({ group, memory }, clock), distant), 0);
  const other = { ...answerOf(distant), endpoint: { ...endpoint, port: 1 } };
  assert.match(new OwnCluster({ group, memory }, clock).objection(other, 1e12), /in another group/);
});
