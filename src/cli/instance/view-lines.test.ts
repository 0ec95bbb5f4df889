import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryTracker, otherMember } from '../../../test/harness/memory-tracker.ts';
import { testClusterJson } from '../../api/testing/test-cluster-json.ts';
import type { ClusterView } from './cluster-watch.ts';
import { viewLines } from './view-lines.ts';

function viewOf(told: Partial<ClusterView> = {}): ClusterView {
  const tracker = new MemoryTracker();
  tracker.others = [otherMember({ alive: false })];
  const cluster = testClusterJson(tracker.status());
  const members = cluster.members.map((member, i) => ({ ...member, pid: i === 0 ? 4_711 : undefined }));
  return { ...cluster, members, contents: 1, peers: 2, seeders: 1, announces: 100, atMs: 1_000, ...told };
}

test('shows the members with their processes, the totals, and the announce rate since the previous view', () => {
  const dead = [{ name: 'two', command: 'bin/swarmkeeper tracker --data /x' }];
  const text = viewLines(viewOf(), viewOf({ announces: 1_100, atMs: 3_000 }), dead).join('\n');
  assert.match(text, /cluster test {2}master one {2}election term 1 {2}changes 0/);
  assert.match(text, /NAME .* PID\none +master +yes +yes +127\.0\.0\.1:6969 .* 4711\ntwo +slave +yes +DEAD .* -\n/);
  assert.match(text, /contents 1 {2}peers 2 \(1 complete\) {2}announces 1100 \(500 per second\)/);
  assert.match(text, /two is not running\. To restart it: bin\/swarmkeeper tracker --data \/x$/);
});

test('names each dead instance once, whoever started it', () => {
  const about = (dead) =>
    viewLines(undefined, viewOf(), dead)
      .join('\n')
      .match(/two is (dead|not running)/g);
  assert.deepEqual(about([{ name: 'two', command: 'x' }]), ['two is not running']);
  assert.deepEqual(about([]), ['two is dead']);
});

test('shows no negative rate when the counts drop because an instance has died', () => {
  assert.match(
    viewLines(viewOf(), viewOf({ announces: 5, atMs: 2_000 }), []).join('\n'),
    /announces 5 \(0 per second\)/,
  );
});

test('says so when no instance answers', () => {
  const lines = viewLines(viewOf(), undefined, [{ name: 'one', command: 'x' }]);
  assert.deepEqual(lines, ['', 'No instance answers.', 'one is not running. To restart it: x']);
});
