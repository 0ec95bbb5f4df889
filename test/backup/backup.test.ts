import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import fs from 'node:fs';
import { chown, mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { smallDisk } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { restoreBackup } from '../../src/tracker/db-manager/backup/restore-backup.ts';
import { ClusterLoad } from '../faults/cluster-load.ts';
import { LOAD } from '../faults/load-level.ts';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { runSwarmkeeper, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { Sequence } from './sequence.ts';

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
/** A small backup, for tests that need any. */
let sample: string;

before(async () => {
  folder = await temporaryFolder();
  sample = join(folder.path, 'sample.backup');
  await using instance = await startSwarmkeeper({ args: ['--cluster', 'films'] });
  await backup(instance.clientPort, sample);
});

after(() => folder[Symbol.asyncDispose]());

async function backup(clientPort: number, file: string): Promise<Record<string, unknown>> {
  const { code, stdout, stderr } = await runSwarmkeeper([
    ...['backup', file, '--json', '--tracker', `127.0.0.1:${clientPort}`],
  ]);
  assert.equal(code, 0, stderr);
  return JSON.parse(stdout);
}

function restore(file: string, data: string) {
  return runSwarmkeeper(['restore', file, '--data', data]);
}

test('`share` leaves out a backup under any name', async () => {
  const shared = join(folder.path, 'shared');
  await mkdir(shared);
  await writeFile(join(shared, 'notes.backup'), 'These notes are longer than the start of a backup.');
  fs.copyFileSync(sample, join(shared, 'monday'));
  await writeFile(join(shared, 'films.backup'), await readFile(sample), { mode: 0o644 });
  const { stdout } = await runSwarmkeeper(['share', shared, '--dry-run', '--data', join(folder.path, 'peer')]);
  assert.match(stdout, /1 file.*Left out: films\.backup, monday; /s);
});

test('a backup of any instance under load has everything that was acknowledged before, and founds a new cluster', async (t) => {
  const sequence = new Sequence();
  const denied = newInfoHash();
  const backups: { file: string; least: number; most: number }[] = [];
  {
    await using cluster = await startCluster();
    const master = await cluster.master();
    await new TrackerApi(master).addToList('deny', denied);
    const host = '127.0.0.1';
    const instances = () => [{ host, port: master.clientPort }];
    const load = new ClusterLoad({ group: cluster.group, instances, client: host });
    await using running = await load.start();
    await using announcing = sequence.run(master.clientPort);
    for (const { clientPort, dataDir } of [master, (await cluster.slaves())[0]]) {
      await load.acknowledges(LOAD.someAnnounces);
      const file = join(folder.path, `live-${clientPort}`);
      const least = sequence.acknowledged;
      assert.equal((await backup(clientPort, file)).complete, true);
      // One more may have been stored but not acknowledged yet.
      backups.push({ file, least, most: sequence.acknowledged + 1 });
      assert.deepEqual(await readdir(join(dataDir, 'snapshots')), []);
    }
    await announcing[Symbol.asyncDispose]();
    await running[Symbol.asyncDispose]();
    await t.test('an instance that has lost the others makes a backup only on request, and it is marked', () =>
      backUpSurvivor(cluster),
    );
  }
  for (const { file, least, most } of backups) {
    const dataDir = `${file}.data`;
    const { code, stderr } = await restore(file, dataDir);
    assert.deepEqual([code, stderr], [0, '']);
    const network = testNetwork();
    const cluster = JSON.parse((await readFile(file, 'latin1')).split('\n')[0]).cluster;
    // The arguments of the network name another cluster.
    const args = ['--cluster', cluster, '--expect', '3'];
    await using restored = await startSwarmkeeper({ dataDir, network, args });
    const api = new TrackerApi(restored);
    await waitFor('the new cluster to have a master', async () => (await api.cluster()).master !== null);
    const held = await sequence.heldBy(api);
    assert.ok(held >= least && held <= most, `${held} of ${least} to ${most} contents`);
    assert.deepEqual((await api.admission('deny')).sha1s, [Buffer.from(denied).toString('hex')]);
    if (file !== backups[0].file) continue;

    await using joining = await startSwarmkeeper({ network, args });
    await waitFor('another instance to copy the data', async () => {
      const { members } = await api.settled();
      return members.length === 2 && members.every(({ stateHash }) => stateHash === members[0].stateHash);
    });
    const snapshots = join(joining.dataDir, 'snapshots');
    await waitFor('it to delete the copy', async () => (await readdir(snapshots)).length === 0);
    await joining.stop('SIGKILL');
    await using again = await startSwarmkeeper({ dataDir: joining.dataDir, network, args });
    assert.equal(await sequence.heldBy(new TrackerApi(again)), held);
  }
});

async function backUpSurvivor(cluster: TestCluster): Promise<void> {
  const master = await cluster.master();
  const [survivor, other] = await cluster.slaves();
  for (const instance of [other, master]) await instance.stop('SIGKILL');
  await waitFor('it to miss the master', async () => (await new TrackerApi(survivor).cluster()).master === null);
  const file = join(folder.path, 'survivor');
  const command = ['backup', file, '--tracker', `127.0.0.1:${survivor.clientPort}`];
  const refused = await runSwarmkeeper(command);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /no backup was made, because no majority .* add --without-majority/);
  assert.equal(fs.existsSync(file), false);

  const rescued = await runSwarmkeeper([...command, '--without-majority']);
  assert.equal(rescued.code, 0, rescued.stderr);
  assert.match(rescued.stderr, /it may lack acknowledged changes/);
  const restored = await restore(file, `${file}.data`);
  assert.equal(restored.code, 0, restored.stderr);
  assert.match(restored.stderr, /this backup was made without a majority/);
}

test('a damaged or incomplete backup is refused, and no folder is created', async () => {
  const whole = await readFile(sample);
  const flipped = Buffer.from(whole);
  flipped[randomInt(whole.indexOf('\n') + 1, whole.length)] ^= 1;
  const cases: [string, Uint8Array, RegExp][] = [
    ['flipped', flipped, /is damaged or incomplete: use another backup/],
    ['cut', whole.subarray(0, randomInt(whole.indexOf('\n') + 1, whole.length)), /is damaged or incomplete/],
    ['empty', Buffer.alloc(0), /is not a backup of Swarmkeeper/],
    ['other', Buffer.from('{"format":"tar"}\n'), /is not a backup of Swarmkeeper/],
    [
      'newer',
      Buffer.from(whole.toString('latin1').replace('"version":1', '"version":2'), 'latin1'),
      /has format 2 and this program reads format 1: upgrade the program/,
    ],
    // The name of the cluster is part of the default folder.
    ['hostile', Buffer.from(whole.toString('latin1').replace('"films"', '"../.."'), 'latin1'), /is not a backup/],
  ];
  for (const [name, content, message] of cases) {
    const file = join(folder.path, `${name}.backup`);
    await writeFile(file, content);
    const { code, stderr } = await restore(file, join(folder.path, name));
    assert.equal(code, 1, name);
    assert.match(stderr, message);
    await assert.rejects(stat(join(folder.path, name)), { code: 'ENOENT' });
  }
});

test('a restore that fails at its last step reports that error, and leaves no folder', async (t) => {
  const data = join(folder.path, 'unsynced');
  const sync = t.mock.method(fs, 'fsyncSync', () => {
    if (fs.existsSync(join(data, 'tracker.db'))) throw Object.assign(new Error('the disk failed'), { code: 'EIO' });
  });
  syncBuiltinESMExports();
  t.after(() => {
    sync.mock.restore();
    syncBuiltinESMExports();
  });
  await assert.rejects(restoreBackup(sample, { folder: data }), { code: 'EIO' });
  assert.equal(fs.existsSync(data), false);
});

test('nothing that exists is overwritten', async () => {
  const used = join(folder.path, 'used');
  await mkdir(used);
  await writeFile(join(used, 'notes.txt'), 'mine');
  const { code, stderr } = await restore(sample, used);
  assert.equal(code, 1);
  assert.match(stderr, /is not empty: it contains notes\.txt/);
  assert.deepEqual(await readdir(used), ['notes.txt']);

  await using instance = await startSwarmkeeper();
  const file = join(used, 'notes.txt');
  const saved = await runSwarmkeeper(['backup', file, '--tracker', `127.0.0.1:${instance.clientPort}`]);
  assert.equal(saved.code, 1);
  assert.match(saved.stderr, /already exists; choose another name/);
  assert.equal(await readFile(file, 'utf8'), 'mine');
});

test('an empty folder, such as a new volume, can be used, and a restored instance is not restored again', async () => {
  const volume = join(folder.path, 'volume');
  await mkdir(join(volume, 'lost+found'), { recursive: true });
  const { code, stdout, stderr } = await restore(sample, volume);
  assert.equal(code, 0, stderr);
  assert.match(stdout, /swarmkeeper tracker --cluster films --data \S+volume`/);
  assert.deepEqual((await readdir(volume)).sort(), ['log.db', 'lost+found', 'tracker.db']);
  for (const name of ['log.db', 'tracker.db']) assert.equal((await stat(join(volume, name))).mode & 0o777, 0o600);
  assert.match((await restore(sample, volume)).stderr, /is not empty: it contains log\.db/);
});

test('without --data, each restore gets a free folder, and the earlier ones stay as they are', async () => {
  const env = { ...process.env, XDG_DATA_HOME: join(folder.path, 'share') };
  const usual = join(env.XDG_DATA_HOME, 'swarmkeeper/films');
  const logs = new Map<string, Buffer>();
  for (let i = 0; i < 3; i++) {
    const { code, stdout, stderr } = await runSwarmkeeper(['restore', sample, '--json'], { env });
    assert.equal(code, 0, stderr);
    const { data } = JSON.parse(stdout);
    assert.equal(i === 0 ? data : dirname(data), usual);
    logs.set(data, await readFile(join(data, 'log.db')));
  }
  assert.equal(logs.size, 3);
  for (const [data, log] of logs) assert.deepEqual(await readFile(join(data, 'log.db')), log);
});

const onlyRoot = process.getuid?.() === 0 ? false : 'must run as root';

test('root learns how to give the data to the user who runs the instance', { skip: onlyRoot }, async () => {
  const service = join(folder.path, 'service');
  await mkdir(service);
  await chown(service, 65_534, 65_533);
  const data = join(service, 'films');
  const { code, stdout, stderr } = await restore(sample, data);
  assert.equal(code, 0, stderr);
  const command = /^Only root can use it\. .* run `(chown .*)`\.$/m.exec(stdout)?.[1];
  assert.ok(command, stdout);
  execFileSync('sh', ['-c', command]);
  for (const path of [data, join(data, 'log.db'), join(data, 'tracker.db')]) {
    const { uid, gid } = await stat(path);
    assert.deepEqual([uid, gid], [65_534, 65_533], path);
  }

  const own = await restore(sample, join(folder.path, 'own'));
  assert.doesNotMatch(own.stdout, /chown/);
});

test('a backup that could fill the disk is refused, and the instance continues', async (t) => {
  const disk = smallDisk(t, '64m');
  if (disk === undefined) return;
  await using instance = await startSwarmkeeper({ dataDir: join(disk.folder, 'data') });
  const file = join(folder.path, 'large');
  const { code, stderr } = await runSwarmkeeper(['backup', file, '--tracker', `127.0.0.1:${instance.clientPort}`]);
  assert.equal(code, 1);
  assert.match(stderr, /a backup needs \d+ MiB of free space for a moment.*free some space, or ask another instance/);
  await new TrackerApi(instance).addToList('allow', newInfoHash());
});
