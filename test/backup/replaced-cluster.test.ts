import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { EtcdNodes } from '../harness/etcd-nodes.ts';
import { missingPrograms } from '../harness/programs.ts';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import {
  runSwarmkeeper,
  type SwarmkeeperInstance,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';

function backup({ clientPort }: SwarmkeeperInstance, file: string) {
  return runSwarmkeeper(['backup', file, '--tracker', `127.0.0.1:${clientPort}`]);
}

async function startSuccessor(cluster: TestCluster, folder: string): Promise<SwarmkeeperInstance> {
  const file = join(folder, 'night.backup');
  const dataDir = join(folder, 'restored');
  assert.equal((await backup(await cluster.master(), file)).code, 0);
  assert.equal((await runSwarmkeeper(['restore', file, '--data', dataDir])).code, 0);
  return startSwarmkeeper({ dataDir, network: cluster.network });
}

function meetsSuccessor(instance: SwarmkeeperInstance) {
  return waitFor('the successor', async () => {
    const { otherCluster } = await new TrackerApi(instance).cluster();
    return otherCluster?.relation === 'successor';
  });
}

const CLUSTERS = [
  { name: 'one instance', instances: 1 },
  { name: 'three instances', instances: 3 },
  { name: 'etcd', instances: 2, hasEtcd: true },
];

for (const { name, instances, hasEtcd } of CLUSTERS) {
  const skip = hasEtcd && missingPrograms('etcd');
  test(`a successor stops no cluster that runs, but that one serves nobody after a restart (${name})`, {
    skip,
  }, async (t) => {
    const etcd = hasEtcd ? await EtcdNodes.start() : undefined;
    t.after(() => etcd?.close());
    const args = etcd ? ['--engine', 'etcd', '--etcd', etcd.urls.join(',')] : [];
    await using folder = await temporaryFolder();
    await using cluster = await startCluster({ instances, args, electionTimeoutMs: 1_000 });
    await using successor = await startSuccessor(cluster, folder.path);
    await Promise.all(cluster.instances.map(meetsSuccessor));
    if (instances > 1) {
      const restarted = await cluster.restart(cluster.instances.indexOf(await cluster.master()));
      await meetsSuccessor(restarted);
      await new TrackerApi(await cluster.master()).addToList('deny', newInfoHash());
    }
    for (const instance of cluster.instances) {
      const api = new TrackerApi(instance);
      await api.ready();
      await api.addToList('deny', newInfoHash());
    }

    await Promise.all(cluster.instances.map((instance) => instance.stop('SIGKILL')));
    const restarted = await Promise.all(cluster.instances.map((_, i) => cluster.restart(i)));
    for (const instance of restarted) {
      const api = new TrackerApi(instance);
      await waitFor('it to give way', async () => {
        const { members, self } = await api.cluster();
        return members.find(({ id }) => id === self)?.problems.includes('replaced');
      });
      const { status, body } = await api.request('GET', '/readyz');
      assert.deepEqual([status, JSON.parse(body.toString()).error.code], [503, 'REPLACED']);
      assert.equal((await api.cluster()).master, null);
      assert.equal((await api.request('GET', '/stats?mode=tpbs')).status, 503);
    }
    const [old] = restarted;
    const file = join(folder.path, 'next.backup');
    const [saved] = await Promise.all([
      backup(old, file),
      assert.rejects(new TrackerApi(old).addToList('deny', newInfoHash()), /NOT_MASTER/),
    ]);
    assert.equal(saved.code, 1);
    assert.equal(existsSync(file), false);
    await old.process.until('the command', () =>
      /to join the new cluster .*--data NEW-FOLDER/.test(old.process.stderr),
    );
    const status = await runSwarmkeeper(['status', '--tracker', `127.0.0.1:${old.clientPort}`]);
    assert.match(status.stdout, /belongs to an old cluster.*so it serves nobody.*--data NEW-FOLDER/);
    await new TrackerApi(successor).addToList('deny', newInfoHash());
  });
}
