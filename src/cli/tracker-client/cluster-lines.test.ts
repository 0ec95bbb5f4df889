import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryTracker, otherMember } from '../../../test/harness/memory-tracker.ts';
import type { Cluster } from '../../api/schemas.ts';
import { testClusterJson } from '../../api/testing/test-cluster-json.ts';
import type { MemberStatus } from '../../cluster/replicated-log.ts';
import { NEWEST_LEVEL } from '../../tracker/base/feature-levels.ts';
import { clusterLines, clusterWarnings } from './cluster-lines.ts';

/** A cluster of a master and the given members. */
function clusterOf(...others: Partial<MemberStatus>[]): Cluster {
  const tracker = new MemoryTracker();
  tracker.others = others.map((told, i) => otherMember({ id: `id-${i}`, ...told }));
  return testClusterJson(tracker.status());
}

test('lists the members by name, each with its last reported state', () => {
  const lines = clusterLines(
    clusterOf(
      {
        name: 'ten',
        lastKeepaliveMs: 12_345,
        stateHash: '0123456789abcdef',
        appliedIndex: 7n,
        lag: 3n,
        connection: 'unicast',
        roundTripMs: 41.23,
      },
      {
        name: '',
        address: '',
        clientPort: 0,
        alive: false,
        lastKeepaliveMs: Number.MAX_SAFE_INTEGER,
        voter: false,
        role: 'learner',
      },
      { name: 'four\x1b日', lastKeepaliveMs: 3_600_000, connection: 'multicast', roundTripMs: 0.22 },
    ),
  );
  assert.deepEqual(lines, [
    `cluster test  master one  election term 1  changes 0  feature level ${NEWEST_LEVEL}`,
    '',
    'NAME     ROLE     VOTES  ALIVE  ADDRESS         LAG  LINK',
    'four\ufffd日  slave    yes    yes    127.0.0.1:6970    0  multicast 0.2 ms',
    'id-1     learner  no     DEAD   -                 0  -',
    'one      master   yes    yes    127.0.0.1:6969    0  -',
    'ten      slave    yes    yes    127.0.0.1:6970    3  unicast 41 ms',
    '',
    'commit rule: majority',
  ]);
});

test('warns of dead members, and of nothing when all is well', () => {
  assert.deepEqual(clusterWarnings(clusterOf({ name: 'two' }, { name: 'three' })), []);
  assert.deepEqual(clusterWarnings(clusterOf()), []);
  const [dead, ...none] = clusterWarnings(
    clusterOf({ name: 'two', alive: false, lastKeepaliveMs: 700 }, { name: 'three' }),
  );
  assert.match(
    dead,
    /^two is dead \(last heard 700 ms ago\): start it again \(.*\), or replace it by starting another instance/,
  );
  assert.deepEqual(none, []);
});

test('advises to remove a dead member only if the cluster can afford it', () => {
  const advice = (cluster: Cluster) =>
    clusterWarnings(cluster).flatMap(
      (warning) =>
        /^\w+ is dead \(.*?\): start it again \(.*?\)(.*)$/.exec(warning.replace(/ remove \S+/, ' remove NAME'))?.[1] ??
        [],
    );
  const of = (quorum: number, ...others: Partial<MemberStatus>[]) => advice({ ...clusterOf(...others), quorum });
  const dead = { name: 'dead', alive: false };
  const spare = { name: 'new', voter: false, role: 'learner' } as const;
  const replace =
    ', or replace it by starting another instance with an empty data folder (`swarmkeeper tracker --name new`)';
  const remove =
    'run `swarmkeeper members remove NAME --tracker 127.0.0.1:6969` on the machine at that address, or with the admin token';
  const replaced = `, or let new take its place: wait for --replace-after (a minute by default), or ${remove}`;
  const removed = `; if it will not return, ${remove}`;
  assert.deepEqual(of(2, dead, {}, spare), [replaced]);
  assert.deepEqual(of(3, dead, dead, {}, {}, spare), [replaced, removed], 'one spare replaces one member');
  assert.deepEqual(of(3, dead, dead, {}, {}), [removed, removed], 'five voters can shrink to three');
  assert.deepEqual(of(2, dead, {}, { ...spare, alive: false }), [replace, removed], 'a dead spare replaces nobody');
  assert.deepEqual(of(3, dead, {}, {}), [removed], 'the replacement has its vote already');
  assert.deepEqual(of(2, dead, dead, spare), ['', ''], 'nobody can be replaced without a majority');
  assert.deepEqual(of(1, dead, dead), [replace, replace], 'with etcd');
  assert.deepEqual(of(1, dead, dead, {}, {}), [removed, removed], 'with etcd, after two have joined');
});

test('does not advise to start a member that has returned with a new disk', () => {
  const dead = ['two', 'three'].map((name) => ({ name, alive: false }));
  const cluster = clusterOf(...dead, {}, {}, { name: 'three', voter: false, role: 'learner' });
  const [two, three] = clusterWarnings({ ...cluster, quorum: 3 }).filter((warning) => warning.includes(' is dead '));
  assert.match(two, /^two is dead .*: start it again \(.*\); if it will not return/);
  assert.match(three, /^three is dead \([^)]*\): a new instance with the same name has joined/);
});

test('warns of replicas that differ at the same log index', () => {
  const same = { stateHash: 'aaaaaaaaaaaaaaaa', appliedIndex: 5n };
  const later = { stateHash: 'cccccccccccccccc', appliedIndex: 6n };
  assert.deepEqual(clusterWarnings(clusterOf(same, same, later)), []);
  const [warning, ...none] = clusterWarnings(
    clusterOf({ name: 'two', ...same }, { name: 'three', ...same, stateHash: 'bbbbbbbbbbbbbbbb' }, later),
  );
  assert.match(
    warning,
    /^the instances have different data after change 5 \(two aaaaaaaa, three bbbbbbbb\): it is not yet clear which one is wrong/,
  );
  assert.deepEqual(none, []);
});

test('names the members that an upgrade has left out', () => {
  const mixed = clusterOf({ name: 'two', supportedLevel: 1 }, { name: 'three', supportedLevel: 2 });
  assert.deepEqual(clusterWarnings({ ...mixed, featureLevel: 1 }), [
    'the cluster runs different releases, and works like the oldest of them: upgrade two, for example with `apt install ./swarmkeeper_VERSION_ARCHITECTURE.deb`',
  ]);
});

test('says whether a master can be elected when there is none', () => {
  const electing = { ...clusterOf({}, {}), master: null };
  assert.deepEqual(clusterWarnings(electing), [
    'there is no master at the moment: the instances are electing one; if that lasts, `swarmkeeper events --tracker 127.0.0.1:6969` shows why',
  ]);
  const lost = { ...clusterOf({ alive: false }, { alive: false }), master: null };
  assert.match(
    clusterWarnings(lost)[0],
    /^there is no master, and only 1 of the 3 voting instances are alive: start the dead ones again/,
  );
});

test('warns that a cluster of two instances cannot replace its master', () => {
  const [warning] = clusterWarnings(clusterOf({ voter: false, role: 'learner' }));
  assert.match(warning, /^with two instances, none can replace a dead master: start a third one/);
});

test('says how many instances must still start to form the cluster', () => {
  const [waiting, ...others] = clusterWarnings({ ...clusterOf(), master: null, members: [], awaited: 1 });
  assert.match(waiting, /^waiting for 1 more instance to form the cluster: start/);
  assert.deepEqual(others, []);
});

test('a removal names the id if the name is ambiguous, or a shell would change it', () => {
  const argumentsFor = (...names) =>
    clusterWarnings(clusterOf(...names.map((name) => ({ name, alive: false })), {}, {}), 'films:80').map(
      (warning) => /members remove (.*) --tracker films:80`/.exec(warning)[1],
    );
  assert.deepEqual(argumentsFor('films-4', 'films-5.example'), ['films-4', 'films-5.example']);
  for (const names of [
    ['twin', 'twin'],
    ['a b', '$(c)'],
    ['--json', ''],
  ]) {
    assert.deepEqual(argumentsFor(...names), ['id-0', 'id-1']);
  }
});

test('without a majority, advises a backup of the living member that has the most data', () => {
  const dead = { alive: false, appliedIndex: 9n };
  const cluster = clusterOf(dead, dead, { voter: false, appliedIndex: 7n, clientPort: 7777 });
  const [warning] = clusterWarnings({ ...cluster, master: null });
  assert.match(
    warning,
    /`swarmkeeper backup FILE --without-majority --tracker 127\.0\.0\.1:7777`.*`swarmkeeper restore FILE/,
  );
});

test('a member that was never heard may run with another key', () => {
  const [warning] = clusterWarnings(clusterOf({ alive: false, lastKeepaliveMs: Number.MAX_SAFE_INTEGER }, {}));
  assert.match(warning, /If it runs, check the network and the keys$/);
});

test('every warning names a command or an option', () => {
  const problems = ['disk-hangs', 'not-serving', 'older-data', 'old-program', 'etcd-full', 'etcd-filling', 'newer'];
  const clusters = [
    { ...clusterOf(), awaited: 2 },
    { ...clusterOf(), members: [] },
    { ...clusterOf({}, {}), master: null },
    { ...clusterOf({ alive: false }, { alive: false }), master: null },
    { ...clusterOf(), tooOld: ['192.0.2.1'], earlierCluster: '192.0.2.2' },
    clusterOf({ problems }, { lag: 5_000n, supportedLevel: 1 }),
    clusterOf({ stateHash: 'aa' }, { stateHash: 'bb' }),
    clusterOf({ voter: false }),
  ];
  const warnings = clusters.flatMap((cluster) => clusterWarnings(cluster));
  assert.equal(warnings.length, 19);
  for (const warning of warnings) assert.match(warning, /`(--member|swarmkeeper|systemctl|apt|etcd|etcdctl) [^`]+`/);
});

test('warns of a living voter that is left out, and of different commit rules', () => {
  const base = testClusterJson(new MemoryTracker().status());
  const [own] = base.members;
  const members = [
    { ...own, commit: 'all' as const },
    { ...own, id: 'b', name: 'two', commit: 'all' as const, isLeftOut: true },
    { ...own, id: 'c', name: 'three', commit: 'majority' as const },
  ];
  const [leftOut, rules, ...rest] = clusterWarnings({ ...base, commit: 'all', members });
  assert.match(leftOut, /^two is left out/);
  assert.match(rules, /start three with .?--commit all/);
  assert.deepEqual(rest, []);
});

test('warns once of an unsteady voter, also between two failures', () => {
  const base = testClusterJson(new MemoryTracker().status());
  const own = { ...base.members[0], commit: 'all' as const };
  const members = [
    own,
    { ...own, id: 'b', name: 'two', isLeftOut: true, unsteady: { cause: 'slow', holdMs: 20_000 } },
    { ...own, id: 'c', name: 'three', unsteady: { cause: 'silent', holdMs: 10_000 } },
  ];
  const [held, returned, ...rest] = clusterWarnings({ ...base, commit: 'all', members });
  assert.match(held, /^two is left out because it keeps storing changes too late: check its disk.* 20 seconds$/);
  assert.match(returned, /^three was left out because it kept stalling/);
  assert.deepEqual(rest, []);
});

test('names a member whose disk is slow or whose main thread hangs, and warns once of one disk', () => {
  const base = testClusterJson(new MemoryTracker().status());
  const causesOf = (...problems: string[]) => {
    const members = [{ ...base.members[0], name: 'one', problems }];
    return clusterWarnings({ ...base, members }).map((warning) => warning.split(':')[0]);
  };
  assert.deepEqual(causesOf('disk-slow', 'main-thread-hangs'), [
    'one has a slow disk',
    'one does not serve its API and pages because its main thread hangs',
  ]);
  assert.deepEqual(causesOf('disk-hangs', 'disk-slow'), ['one is waiting for its disk']);
});
