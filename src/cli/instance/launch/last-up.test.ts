import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdirSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { temporaryFolder } from '../../../../test/harness/start-swarmkeeper.ts';
import type { Launch } from '../../../api/launch-schemas.ts';
import { launchOf, launchOfUp } from '../../../api/testing/launches.ts';
import { folderName, newFolder } from '../../../api/warnings/launch-commands.ts';
import { encodeProfiles } from '../../../cluster/engine/profile-codec.ts';
import { PROFILES_FILE } from '../../../cluster/engine/profile-file.ts';
import { nextSteps } from '../../admin/restore-advice.ts';
import { holdsPeer } from '../instance-folders.ts';
import { markToStart, removeMarks, TRIAL_MS } from '../restored-folders.ts';
import { launchToRepeat, optionsToAdd, type PlainUp } from './last-up.ts';
import { pastLaunches } from './past-launches.ts';

async function machine(t: TestContext) {
  const root = await temporaryFolder();
  t.after(root[Symbol.asyncDispose]);
  const home = join(root.path, 'swarmkeeper');
  let seconds = 0;
  /** Leaves the data of an instance that ran after all earlier ones. */
  const ran = (data: string, launch?: Launch) => {
    mkdirSync(data, { recursive: true });
    writeFileSync(join(data, 'log.db'), '');
    if (launch === undefined) return;
    const own = { id: 'a', boot: 1, name: 'a', address: '', clientPort: 0, memberPort: 0 };
    writeFileSync(join(data, PROFILES_FILE), encodeProfiles([{ ...own, launch: JSON.stringify({ ...launch, data }) }]));
    utimesSync(join(data, PROFILES_FILE), ++seconds, seconds);
  };
  const founded = () => ran(home, launchOfUp({ folder: home, keyFile: join(home, 'cluster.key') }));
  const joined = (folder = join(home, 'joined'), keyFile: string | null = '/k') =>
    ran(folder, { ...launchOfUp({ folder, keyFile }), options: [['--member', 'pc-1']] });
  const repeated = (told: Partial<PlainUp> = {}) =>
    launchToRepeat({ folder: home, hasData: false, hasCluster: false, hasKey: false, ...told })?.data;
  return { root: root.path, home, ran, founded, joined, repeated };
}

test('`up --lan` returns to the cluster that the machine was in last', async (t) => {
  const { home, ran, founded, joined, repeated } = await machine(t);
  assert.equal(repeated(), undefined);
  founded();
  assert.equal(repeated(), undefined);
  ran(join(home, 'joined'));
  assert.equal(repeated(), undefined, 'after an attempt to join that failed');
  joined();
  assert.equal(repeated(), join(home, 'joined'));
  assert.equal(repeated({ hasData: true }), undefined, '--data chooses');
  founded();
  assert.equal(repeated(), undefined);
});

test('with --data, it takes the key and the members that this folder had', async (t) => {
  const { root, joined, repeated } = await machine(t);
  const folder = join(root, 'my films');
  joined(folder);
  assert.equal(repeated({ folder, hasData: true }), folder);
  joined(folder, null);
  assert.throws(() => repeated({ folder, hasData: true }), { code: 'NO_KEY' });
  assert.equal(repeated({ folder, hasData: true, hasKey: true }), undefined);
});

test('it founds no cluster beside other data, unless it is asked to', async (t) => {
  const { root, home, ran, joined, repeated } = await machine(t);
  joined(join(root, 'films/joined'));
  assert.throws(() => repeated(), { code: 'OTHER_DATA', message: /the cluster films.*up --member pc-1/ });
  assert.equal(repeated({ hasCluster: true }), undefined);

  ran(join(home, 'joined'));
  assert.throws(() => repeated(), { code: 'OTHER_DATA', message: /joined\. .*--member/ });
  joined();
  renameSync(join(home, 'joined'), join(home, 'old'));
  assert.throws(() => repeated(), { code: 'OTHER_DATA', message: /old\. / });
  assert.equal(repeated({ hasData: true }), undefined);
});

test('`restore` names the way in which the machine ran the old cluster', async (t) => {
  const { root, ran } = await machine(t);
  const folder = join(root, 'new');
  const cluster = 'a-cluster-of-this-test';
  const next = () => nextSteps({ folder, cluster, clusterId: randomUUID(), configured: undefined })[0];
  assert.match(next(), /up --lan --cluster \S+ --data \S+new`, or with `.* tracker /);

  const options = [
    ['--port', '7000'],
    ['--join', 'pc-1'],
    ['--data', join(root, 'old')],
  ];
  ran(join(root, 'old'), launchOf({ cluster, options }));
  assert.equal(next(), `Next: start it with \`swarmkeeper tracker --port 7000 --data ${folder}\`.`);

  ran(folder, launchOf({ cluster, manager: { kind: 'systemd', name: 'films' } }));
  renameSync(folder, `${folder}.old`);
  assert.equal(next(), 'Next: start it with `systemctl start films`.');
});

test('`restore` names every other machine, also if they need the same command', async (t) => {
  const { root } = await machine(t);
  const cluster = 'a-cluster-of-this-test';
  const data = join(root, 'old');
  const profiles = ['own', 'b', 'c', 'd'].map((name, i) => {
    const keyFile = join(root, name === 'd' ? 'other.key' : 'cluster.key');
    writeFileSync(keyFile, '');
    const launch = JSON.stringify({ ...launchOfUp({ folder: data, keyFile }), cluster, data });
    return { id: name, boot: 1, name, address: `192.0.2.${i + 1}`, clientPort: 6969, memberPort: 6968, launch };
  });
  mkdirSync(data);
  writeFileSync(join(data, 'log.db'), '');
  writeFileSync(join(data, PROFILES_FILE), encodeProfiles(profiles));
  const steps = nextSteps({ folder: join(root, 'new'), cluster, clusterId: randomUUID(), configured: undefined });
  assert.deepEqual(
    steps.slice(2).map((line) => line.split(':')[0].trim()),
    ['b, c', 'd'],
  );
});

test("another user's folder suggests no command", { skip: process.platform === 'win32' }, async (t) => {
  const { home, ran } = await machine(t);
  ran(join(home, '1'), launchOf());
  const owner = process.getuid!();
  t.mock.method(process as { getuid(): number }, 'getuid', () => owner + 1);
  assert.equal(pastLaunches([home]).length, 0);
  assert.equal(pastLaunches([home], owner).length, 1);
});

test('a plain up --lan starts the backup that was restored last, until any folder has run', async (t) => {
  const { home, ran, founded } = await machine(t);
  const keyFile = join(home, 'cluster.key');
  const added = (hasData = false) => optionsToAdd({ folder: home, hasData, hasCluster: false, hasKey: false });
  const restored = (order: number) => {
    const seconds = Date.now() / 1_000 + order;
    const folder = join(home, folderName('restored', randomUUID()));
    ran(folder);
    assert.ok(markToStart(folder));
    utimesSync(join(folder, 'starts-next'), seconds, seconds);
    return folder;
  };
  founded();
  writeFileSync(keyFile, '');
  ran(join(home, folderName('restored', randomUUID())));
  assert.deepEqual(added(), [], 'a trial of an earlier release has no mark');

  const newest = restored(2);
  restored(1);
  assert.deepEqual(added().slice(-2), [
    ['--key-file', keyFile],
    ['--data', newest],
  ]);
  assert.deepEqual(added(true), []);
  const later = new Date(Date.now() + 2 * TRIAL_MS);
  writeFileSync(join(home, 'log.db-wal'), '');
  utimesSync(join(home, 'log.db-wal'), later, later);
  assert.deepEqual(added(), [], 'the old cluster kept running, so these were trials');
  rmSync(join(home, 'log.db-wal'));
  removeMarks(launchOfUp({ folder: home }));
  assert.deepEqual(added(), []);
});

test('the peer stays in its folders when a repair gives the instance a new one', () => {
  for (const purpose of ['joined', 'restored'] as const) {
    const folder = newFolder(launchOfUp({ home: '/d' }), folderName(purpose, randomUUID()));
    assert.deepEqual([holdsPeer(folder, '/d'), holdsPeer(folder, '/other')], [false, true]);
  }
  assert.ok(holdsPeer('/d/joined', '/d'));
});
