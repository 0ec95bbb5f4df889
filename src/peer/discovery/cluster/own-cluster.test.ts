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
import { NAMESAKE_AFTER_MS, OwnCluster, REPLACED_AFTER_MS, STRANGER_AFTER_MS } from './own-cluster.ts';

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
  const times = [0, NAMESAKE_AFTER_MS - 1, NAMESAKE_AFTER_MS, STRANGER_AFTER_MS - 1, STRANGER_AFTER_MS, 1e12];
  return times.find((silentMs) => own.objection(answerOf(identity), silentMs) === undefined) ?? NEVER;
}

test('takes another cluster only after a while, and one of another name only if the user chose none', () => {
  const choices: [choice: Partial<ClusterLookup>, strangerAfterMs: number][] = [
    [{}, STRANGER_AFTER_MS],
    [{ isChosen: true }, NEVER],
    [{ name: 'ours' }, NEVER],
    [{ instances: [endpoint] }, NEVER],
  ];
  for (const [choice, strangerAfterMs] of choices) {
    const own = new OwnCluster({ group, ...choice }, clock);
    assert.equal(own.use(answerOf(OURS)), undefined);
    const withoutId = { ...OURS, id: undefined };
    const elsewhere = { ...STRANGER, group: '239.1.1.2:1' };
    assert.deepEqual(
      [OURS, withoutId, NAMESAKE, STRANGER, {}, elsewhere].map((identity) => takenAfter(own, identity)),
      [0, 0, NAMESAKE_AFTER_MS, strangerAfterMs, strangerAfterMs, NEVER],
      JSON.stringify(choice),
    );
  }
});

test('a cluster of the same name replaces the own one after an hour; one of another name never does', () => {
  for (const other of [NAMESAKE, STRANGER]) {
    const own = new OwnCluster({ group }, clock);
    own.use(answerOf(OURS));
    assert.equal(own.use(answerOf(other))?.type, 'cluster adopted');
    // The next master of the adopted cluster is no news.
    assert.deepEqual([takenAfter(own, { ...other }), own.use(answerOf({ ...other }))], [0, undefined]);
    clock.tick(REPLACED_AFTER_MS);
    assert.deepEqual([own.adoption === undefined, own.isOwn(other)], [other === NAMESAKE, other === NAMESAKE]);
  }
});

test('remembers its own cluster for the next start in the same group, until the user names another', () => {
  const path = join(temporaryFolder(), 'cluster.json');
  const start = (choice: Partial<ClusterLookup> = {}) =>
    new OwnCluster({ group, lastCluster: new ClusterFile(path, group), ...choice }, clock);
  writeFileSync(path, 'damaged');
  const first = start();
  assert.equal(first.identity, undefined);
  first.use(answerOf(OURS));
  first.use(answerOf(STRANGER));
  assert.deepEqual([takenAfter(start(), OURS), takenAfter(start(), STRANGER)], [0, STRANGER_AFTER_MS]);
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
