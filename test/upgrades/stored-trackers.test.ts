import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { LEVELS, NEWEST_LEVEL } from '../../src/tracker/base/feature-levels.ts';
import { readBackupHeader } from '../../src/tracker/db-manager/backup/read-backup.ts';
import { restoreBackup } from '../../src/tracker/db-manager/backup/restore-backup.ts';
import { EtcdNodes } from '../harness/etcd-nodes.ts';
import { missingPrograms } from '../harness/programs.ts';
import { type ClusterOptions, startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { UdpClient } from '../harness/udp-client.ts';
import { Site } from '../private/site.ts';
import { type Expected, FIXTURES, type Fixture, hasBackup, networkOf, unpack } from './stored/fixture.ts';
import { ANN, announce, clientOf, REMOVAL_REASON, REMOVED } from './stored/private-story.ts';
import { DENIED } from './stored/public-story.ts';
import { FILM, infoHashOf, sha1Of } from './stored/story.ts';
import { assertSameView, readView, textOf } from './stored/view.ts';

for (const fixture of FIXTURES.filter(({ engine }) => engine === 'raft')) {
  test(`the folders of a killed ${fixture.kind} cluster of ${fixture.release} open whole`, async () => {
    await using folder = await temporaryFolder();
    const expected = unpack(fixture, folder.path);
    await opensWhole(fixture, expected, { dataDir: folder.path });
  });
}

for (const fixture of FIXTURES.filter(hasBackup)) {
  test(`a backup of a ${fixture.kind} cluster of ${fixture.release} is restored whole`, async (t) => {
    await using folder = await temporaryFolder();
    const { view, stateHash } = unpack(fixture, folder.path);
    const backup = join(folder.path, 'backup');
    const dataDir = join(folder.path, 'restored');
    // Peers expire by the age of the backup, and the fixtures get older.
    const { header } = await readBackupHeader(backup);
    const clock = t.mock.method(Date, 'now', () => Date.parse(header.createdAt));
    await restoreBackup(backup, { folder: join(dataDir, '0') });
    clock.mock.restore();
    // The cursors of the old cluster end with a restore.
    await opensWhole(fixture, { view, stateHash }, { dataDir, instances: 1 });
  });
}

describe('with the log in etcd', { skip: missingPrograms('etcd') }, () => {
  let etcd: EtcdNodes;
  before(async () => {
    etcd = await EtcdNodes.start();
  });
  after(() => etcd.close());

  for (const fixture of FIXTURES.filter(({ engine }) => engine === 'etcd')) {
    test(`the keys of a killed ${fixture.kind} cluster of ${fixture.release} open whole, also in a new instance`, async () => {
      await using folder = await temporaryFolder();
      const expected = unpack(fixture, folder.path);
      const root = join(folder.path, 'etcd');
      for (const entry of readdirSync(root, { recursive: true, withFileTypes: true })) {
        if (!entry.isFile()) continue;
        const path = join(entry.parentPath, entry.name);
        await etcd.nodes[0].ask('kv/put', {
          key: btoa(`/${relative(root, path)}`),
          value: readFileSync(path, 'base64'),
        });
      }
      // The third instance has no folder, so it needs the old snapshot and all records after it.
      await opensWhole(fixture, expected, { dataDir: folder.path, args: ['--engine', 'etcd', '--etcd', etcd.urls[0]] });
    });
  }
});

async function opensWhole(fixture: Fixture, expected: Expected, options: ClusterOptions): Promise<void> {
  await using cluster = await startCluster({ ...options, network: networkOf(fixture) });
  for (const instance of cluster.instances) {
    const api = new TrackerApi(instance);
    await waitFor('the newest feature level', async () => (await api.cluster()).featureLevel === NEWEST_LEVEL);
    await api.ready();
  }
  const { stateHash } = await cluster.agree();
  // Before that level, the hash included the times of announces.
  if (fixture.level >= LEVELS.unloggedRenewals) assert.equal(stateHash, expected.stateHash);
  const view = { ...expected.view };
  if (fixture.kind === 'private' && fixture.level >= LEVELS.presentClients) {
    // Releases up to 0.8.0 stored a removed content, but did not list it.
    const removed = { sha1: sha1Of(REMOVED), removalReason: REMOVAL_REASON };
    view['site/contents'] = { contents: [...view['site/contents'].contents, removed] };
  }
  for (const instance of cluster.instances) assertSameView(await readView(instance, fixture), view);

  await (fixture.kind === 'public' ? changePublic(cluster) : changePrivate(cluster, expected));
  assert.notEqual((await cluster.agree()).stateHash, stateHash);
  const [first, ...others] = await Promise.all(
    cluster.instances.map((instance) => readView(instance, { ...fixture, level: NEWEST_LEVEL })),
  );
  for (const view of others) assert.deepEqual(view, first);
}

async function changePublic(cluster: TestCluster): Promise<void> {
  const instance = cluster.instances.at(-1)!;
  await using client = await UdpClient.open('127.0.0.1', instance.clientPort);
  const { peers } = await client.announce({ infoHash: infoHashOf(FILM), port: 100 });
  assert.deepEqual(peers.map(({ port }) => port).sort(), [1, 2, 4]);

  const newcomer = { infoHash: infoHashOf(DENIED), left: 0n, urlData: '/announce?name=new&size=1' };
  await assert.rejects(client.announce(newcomer), /the tracker replied/);
  const api = new TrackerApi(instance);
  await api.removeFromList('deny', newcomer.infoHash);
  await client.announce(newcomer);
  // A slave shows a change once it has applied it.
  await cluster.agree();
  assert.partialDeepStrictEqual(await api.content(newcomer.infoHash), { name: 'new', seeders: 1 });
}

async function changePrivate(cluster: TestCluster, { view, cursor }: Expected): Promise<void> {
  const instance = cluster.instances.at(-1)!;
  // Ann's client continues its run, so only its new bytes count, even with another key.
  await announce(instance, { ...ANN, key: 77, uploaded: ANN.uploaded + 1_000 });
  await assert.rejects(announce(instance, clientOf('ann', FILM, 100)), /in only 1 client/);
  const gil = clientOf('gil', FILM, 101);
  await new Site().change(instance, 'users', { users: [{ id: 'gil', passkey: gil.passkey, maxDownloads: 1 }] });
  await announce(instance, { ...gil, event: 'started' });
  await announce(instance, { ...gil, uploaded: 50 });
  await cluster.agree();

  const sha1 = sha1Of(FILM);
  const changed = [
    { user: 'ann', sha1, uploaded: ANN.uploaded + 1_000, creditedUpload: 3 * (ANN.uploaded + 1_000), completions: 1 },
    { user: 'gil', sha1, uploaded: 50, creditedUpload: 100 },
  ];
  const cursors = new Set<string>();
  for (const each of cluster.instances) {
    const feed = JSON.parse(await textOf(each, `totals?cursor=${cursor ?? 0}`));
    assert.equal(feed.totals.length, cursor ? changed.length : view.totals.totals.length + 1);
    assert.partialDeepStrictEqual(feed.totals, changed);
    cursors.add(`${feed.cursor} ${JSON.parse(await textOf(each, 'clients')).cursor}`);
  }
  assert.equal(cursors.size, 1, 'all instances number their feeds alike');
}
