import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MemoryTracker, otherMember } from '../../../test/harness/memory-tracker.ts';
import { temporaryFolder } from '../../../test/harness/start-swarmkeeper.ts';
import type { Launch } from '../../api/launch-schemas.ts';
import type { Cluster } from '../../api/schemas.ts';
import { launchOf, launchOfUp } from '../../api/testing/launches.ts';
import { testClusterJson } from '../../api/testing/test-cluster-json.ts';
import { warningsOf } from '../../api/warnings/cluster-warnings.ts';
import type { MemberStatus } from '../../cluster/replicated-log.ts';
import { clusterWarnings } from '../tracker-client/cluster-lines.ts';
import { warningLines } from '../tracker-client/warning-lines.ts';

/** Returns a cluster whose members were all started in this way. The first is the master, at 10.0.0.1. */
function clusterOf(launch: Launch | string, ...members: Partial<MemberStatus>[]): Cluster {
  const text = typeof launch === 'string' ? launch : JSON.stringify(launch);
  const all = members.map((told, i) =>
    otherMember({
      id: `id${i}`,
      address: `10.0.0.${i + 1}`,
      clientPort: 6969,
      memberPort: 6968,
      launch: text,
      ...told,
    }),
  );
  return testClusterJson({ ...new MemoryTracker().status(), self: 'id0', master: 'id0', members: all });
}

const commandsIn = (cluster: Cluster) => clusterWarnings(cluster)[0].match(/(?<=`)[^`]+(?=`(?:\W|$))/g) ?? [];
const DEAD = { alive: false };
const HANGS = { problems: ['not-serving'] } as const;
const BAD_DISK = { problems: ['older-data'] } as const;

test('the advice starts, restarts and empties a member in the way that it was started', () => {
  const managed = (kind: string, name: string) => launchOf({ manager: { kind, name, namespace: 'media' } });
  const tracker = "swarmkeeper tracker --data '/srv/my films'";
  const ways: [Launch, start: string, restart: string, empty: string | undefined][] = [
    [launchOf(), tracker, tracker, 'swarmkeeper tracker --data NEW-FOLDER --join 10.0.0.1:6968'],
    [
      launchOfUp(),
      'swarmkeeper up --lan',
      'swarmkeeper up --lan',
      'swarmkeeper up --lan --key-file /d/cluster.key --data /d/joined-id1 --member 10.0.0.1:6968',
    ],
    [managed('systemd', 'films'), 'systemctl start films', 'systemctl restart films', 'systemctl start films'],
    [
      managed('systemd-user', 'f'),
      'systemctl --user start f',
      'systemctl --user restart f',
      'systemctl --user start f',
    ],
    [managed('docker', '0123456789ab'), 'docker start 0123456789ab', 'docker restart 0123456789ab', undefined],
    [
      managed('kubernetes', 'films-1'),
      'kubectl describe pod films-1 --namespace media',
      'kubectl delete pod films-1 --namespace media',
      'kubectl delete pod films-1 --namespace media',
    ],
  ];
  for (const [launch, ...expected] of ways) {
    const advised = [DEAD, HANGS, BAD_DISK].map((state) => commandsIn(clusterOf(launch, {}, state, {})).at(0));
    assert.deepEqual(advised, expected);
  }
});

test('one of several instances of `up` is started alone while another one runs', () => {
  const launch = launchOfUp({ instanceOptions: [['--port', '6970']] });
  assert.equal(
    commandsIn(clusterOf(launch, {}, { ...DEAD, address: '10.0.0.1' }, {}))[0],
    'swarmkeeper tracker --port 6970',
  );
  assert.equal(commandsIn(clusterOf(launch, {}, DEAD, {}))[0], 'swarmkeeper up --lan');
});

test('the words of another member stay words in a shell', { skip: process.platform === 'win32' }, () => {
  const words = ['a b', "it's", '$(echo x)', '; echo x', '*', '~', '"', '\\'];
  const launch = launchOf({ program: 'printf', options: words.map((word) => ['--name', word]) });
  const [line] = commandsIn(clusterOf(launch, {}, DEAD, {}));
  const printed = execFileSync('sh', ['-c', line.replace('printf tracker', "printf '%s\\n'")], { encoding: 'utf8' });
  assert.deepEqual(printed.trimEnd().split('\n'), launch.options.flat());
  const asOption = launchOf({ manager: { kind: 'systemd', name: '--all' } });
  assert.doesNotMatch(clusterWarnings(clusterOf(asOption, {}, DEAD, {}))[0], /--all/);
});

test('the advice is quoted for the system of the member, and names the variables of its secrets', () => {
  const launch = launchOf({ isWindows: true, options: [['--data', 'C:\\my films']], variables: ['SWARMKEEPER_KEY'] });
  const [warning] = clusterWarnings(clusterOf(launch, {}, DEAD, {}));
  assert.ok(
    warning.includes('`swarmkeeper tracker --data "C:\\my films"` with SWARMKEEPER_KEY set as before'),
    warning,
  );
});

test('a launch that this release cannot read counts as unknown', () => {
  for (const text of ['{', 'null', '{"program":1}']) {
    assert.match(clusterWarnings(clusterOf(text, {}, DEAD, {}))[0], /with the same command as before/);
  }
});

test('a member is never emptied if the cluster would then have no master', () => {
  const spare = { voter: false };
  for (const state of [BAD_DISK, { problems: ['disk-hangs'] } as const]) {
    for (const members of [[state], [state, spare], [state, {}, DEAD], [{}, state, DEAD]]) {
      const warnings = clusterWarnings(clusterOf(launchOf(), ...members)).filter((each) => each.includes('disk'));
      assert.match(warnings.join(), /keep its data/);
      assert.doesNotMatch(warnings.join(), /empty|NEW-FOLDER/);
    }
  }
});

test('a cluster with a master is not told to join an older one, which may have none', () => {
  const otherCluster = { address: '10.0.0.9', memberPort: 6968, isNamed: false };
  const restored = { ...clusterOf(launchOfUp(), {}), earlierCluster: '10.0.0.9', otherCluster };
  assert.deepEqual(commandsIn(restored), ['swarmkeeper status --tracker 10.0.0.9:6969']);
  assert.doesNotMatch(clusterWarnings(restored).join(), /empty/);

  const remains = { ...clusterOf(launchOfUp(), {}, DEAD, DEAD), master: null, otherCluster };
  const warnings = clusterWarnings(remains).join('\n');
  assert.match(
    warnings,
    /Only if `swarmkeeper status --tracker 10.0.0.9:6969` shows a master.*--member 10.0.0.9:6968`/,
  );
  assert.doesNotMatch(warnings, /restore/);
  for (const line of warnings.split('\n')) assert.match(line, /Only if|unless you join the other cluster/);
});

const SUCCESSOR = { address: '10.0.0.9', memberPort: 6968, isNamed: false, relation: 'successor' } as const;

test('an instance of a replaced cluster gets one warning, whatever else is wrong', () => {
  for (const master of [null, 'id0']) {
    const old = { ...clusterOf(launchOfUp(), BAD_DISK, DEAD, DEAD), master, otherCluster: SUCCESSOR };
    const lines = warningsOf(old).flatMap(warningLines);
    const joining = '  swarmkeeper up --lan --key-file /d/cluster.key --data /d/joined-id0 --member 10.0.0.9:6968';
    assert.match(lines[0], /^warning: .* belongs to an old cluster, and a new one with this name runs at 10.0.0.9/);
    assert.deepEqual(lines.slice(1), ['', joining, '']);
  }
});

test('the folder for joining is named after the new cluster, so that it has the data of no earlier one', () => {
  const otherCluster = { ...SUCCESSOR, clusterId: '01a2e1b2-c2a9-757c-bd0f-fc96e9f5f00d' };
  assert.match(clusterWarnings({ ...clusterOf(launchOfUp(), {}), otherCluster })[0], /--data \/d\/joined-c2a9757c /);
});

test('a restored cluster is never told to join the old one', () => {
  const otherCluster = { ...SUCCESSOR, isNamed: true, relation: 'predecessor' } as const;
  const restored = { ...clusterOf(launchOfUp(), {}, DEAD, DEAD), master: null, otherCluster };
  assert.doesNotMatch(clusterWarnings(restored).join(), /10.0.0.9:6968|join the other/);
});

test('a service joins the new cluster with one command line, which keeps the old data', async () => {
  await using folder = await temporaryFolder();
  const data = join(folder.path, "Ann's films");
  const files = ['log.db', 'log.db-wal', 'tracker.db'];
  mkdirSync(data);
  for (const name of files) writeFileSync(join(data, name), name);
  const launch = launchOf({ data, manager: { kind: 'systemd', name: 'films' } });
  const [, , line] = warningsOf({ ...clusterOf(launch, {}), otherCluster: SUCCESSOR }).flatMap(warningLines);
  const output = execFileSync('sh', ['-c', `systemctl() { echo "$@" *; }; ${line}`], { encoding: 'utf8' });
  assert.equal(output, `stop films ${files.join(' ')}\nstart films old-id0\n`);
  assert.deepEqual(readdirSync(join(data, 'old-id0')).sort(), files);
});

test('an instance that was told to join another cluster names its folder', () => {
  const otherCluster = { address: '10.0.0.9', memberPort: 6968, isNamed: true };
  const [warning] = clusterWarnings({ ...clusterOf(launchOf(), {}), otherCluster });
  assert.match(warning, /told to join the cluster at 10.0.0.9, but its data folder \/srv\/my films belongs to another/);
  assert.match(warning, /Only if .* shows a master/);
});

test('only a member that differs from most others, or from the master, is told to get a new copy', () => {
  const blamed = (...hashes: string[]) => {
    const members = hashes.map((stateHash, i) => ({ name: `m${i}`, stateHash, appliedIndex: 5n }));
    return /(\w+) needs a new copy/.exec(clusterWarnings(clusterOf(launchOf(), ...members)).join())?.[1];
  };
  assert.equal(blamed('a', 'b', 'a'), 'm1');
  assert.equal(blamed('a', 'b', 'b'), 'm0');
  assert.equal(blamed('a', 'b', ''), 'm1');
  assert.equal(blamed('', 'a', 'b'), undefined);
});

test('a word that the shells of Windows would interpret in quotes becomes a placeholder', () => {
  const advised = (word: string) =>
    commandsIn(clusterOf(launchOf({ isWindows: true, options: [['--data', word]] }), {}, DEAD, {}))[0];
  for (const word of ['$(echo x)', 'C:\\$old', '" & echo x & "', '”; echo x', '%PATH%', 'a`n']) {
    assert.equal(advised(word), 'swarmkeeper tracker --data VALUE', word);
  }
  for (const word of ['\\\\pc\\c$\\films', 'C:\\100% a & b']) {
    assert.equal(advised(word), `swarmkeeper tracker --data "${word}"`);
  }
});

test('the advice to add a machine says how it gets the key', () => {
  const adviceWith = (joinCommand: string) =>
    clusterWarnings({ ...clusterOf(launchOfUp(), {}, { voter: false }), joinCommand })[0];
  const join = 'swarmkeeper up --lan --member 10.0.0.1:6968';
  assert.match(adviceWith(`${join} --key-file cluster.key`), /a copy of the cluster's key/);
  assert.match(adviceWith(join), /key in SWARMKEEPER_KEY/);
});

test('the data of a container is restored in a container', () => {
  const adviceWith = (kind: string) => {
    const cluster = clusterOf(launchOf({ data: '/data', manager: { kind, name: 'films' } }), {}, DEAD, DEAD);
    return clusterWarnings({ ...cluster, master: null })[0];
  };
  assert.match(adviceWith('docker'), /--data \/data` in a container that has its volume, after/);
  assert.match(adviceWith('systemd'), /--data \/data`, after/);
});
