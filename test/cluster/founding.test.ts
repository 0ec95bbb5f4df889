// A new cluster must never come about unnoticed.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { EtcdNodes } from '../harness/etcd-nodes.ts';
import { freePorts } from '../harness/free-ports.ts';
import { missingPrograms } from '../harness/programs.ts';
import { startCluster } from '../harness/start-cluster.ts';
import {
  runSwarmkeeper,
  type SwarmkeeperInstance,
  SwarmkeeperProcess,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { formed } from './formed.ts';

/** Stops an instance once it is ready, and returns how often it has logged that it created a cluster. */
async function noticesOf(instance: SwarmkeeperInstance): Promise<number> {
  await new TrackerApi(instance).ready();
  await instance.stop();
  return instance.process.stderr.split(`created the new, empty cluster ${instance.network.cluster}:`).length - 1;
}

async function assertOnlyFounderSaysSo(args: string[]): Promise<void> {
  await using founder = await startSwarmkeeper({ args });
  const { network, dataDir } = founder;
  await new TrackerApi(founder).ready();
  await using joiner = await startSwarmkeeper({ args: [...args, '--expect', '2'], network });
  assert.equal(await noticesOf(joiner), 0);
  assert.equal(await noticesOf(founder), 1);
  await using restarted = await startSwarmkeeper({ args, network, dataDir });
  assert.equal(await noticesOf(restarted), 0);
}

describe('the notice of a new cluster', { concurrency: 2 }, () => {
  test('comes from the founder, and neither from an instance that joins nor after a restart', async () => {
    await assertOnlyFounderSaysSo([]);
  });

  test('is the same with etcd', { skip: missingPrograms('etcd') }, async (t) => {
    const etcd = await EtcdNodes.start();
    t.after(() => etcd.close());
    await assertOnlyFounderSaysSo(['--engine', 'etcd', '--etcd', etcd.urls.join(',')]);
  });

  test('comes from each of three founders', async () => {
    await using cluster = await startCluster();
    for (const { process } of cluster.instances) {
      await process.until('the notice', () => process.stderr.includes('created the new, empty cluster'));
    }
  });

  test('does not follow a restore', async () => {
    await using folder = await temporaryFolder();
    const backup = join(folder.path, 'backup');
    const dataDir = join(folder.path, 'restored');
    await using original = await startSwarmkeeper();
    await new TrackerApi(original).ready();
    await runSwarmkeeper(['backup', backup, '--tracker', `127.0.0.1:${original.clientPort}`]);
    const { code, stderr } = await runSwarmkeeper(['restore', backup, '--data', dataDir]);
    assert.equal(code, 0, stderr);
    await using restored = await startSwarmkeeper({ dataDir });
    assert.equal(await noticesOf(restored), 0);
  });

  test('is one line of `up`, at its first start only', async () => {
    await using folder = await temporaryFolder();
    const args = ['up', '--port', '0', '--data', folder.path, ...testNetwork().args];
    for (const expected of [1, 0]) {
      await using up = new SwarmkeeperProcess(args);
      await up.until('a master', () => up.stdout.includes('is the master now'));
      up.kill('SIGTERM');
      const { stdout, stderr } = await up.ended();
      assert.equal((stdout + stderr).split('the new, empty cluster').length - 1, expected, stdout + stderr);
    }
  });
});

describe('--member without --expect', { concurrency: 2 }, () => {
  const naming = (...ports: number[]) => ports.flatMap((port) => ['--member', `127.0.0.1:${port}`]);
  const lists: Record<string, (ports: number[]) => number[]> = {
    'only the instance that is down': ([down]) => [down],
    'all instances, themselves included': (ports) => ports,
  };
  for (const [list, choose] of Object.entries(lists)) {
    test(`new instances wait for the cluster and say so, if they name ${list}`, async () => {
      const ports = freePorts(3);
      const argsOf = (i: number) => ['--member-port', String(ports[i]), ...naming(...choose(ports))];
      await using first = await startSwarmkeeper({ args: ['--member-port', String(ports[0])] });
      const { network, dataDir } = first;
      const { self: founder } = await formed(first, 1);
      await first.stop();

      await using folder = await temporaryFolder();
      const words = ['tracker', '--port', '0', '--data', folder.path, ...network.args, ...argsOf(1)];
      await using second = new SwarmkeeperProcess(words);
      await using third = await startSwarmkeeper({ network, args: argsOf(2) });
      await second.until('its welcome', () => second.stdout.includes('is waiting for the cluster of --member'));
      await third.process.until('its warning', () => /waiting for the cluster .* --expect/.test(third.process.stderr));
      assert.equal((await new TrackerApi(third).cluster()).master, null);

      await using returned = await startSwarmkeeper({ network, dataDir, args: ['--member-port', String(ports[0])] });
      await formed(returned, 3);
      const { members } = await formed(third, 3);
      assert.ok(members.some(({ id }) => id === founder));
    });
  }

  test('new instances count for a named instance that expects them', async () => {
    const network = testNetwork();
    const [port] = freePorts(1);
    await using instances = new AsyncDisposableStack();
    const [first] = await Promise.all(
      [['--member-port', String(port), '--expect', '3'], naming(port), naming(port)].map(async (args) =>
        instances.use(await startSwarmkeeper({ network, args })),
      ),
    );
    await formed(first, 3);
  });

  test('with --expect, or with --join, an instance that names itself creates the cluster', async () => {
    for (const more of [['--expect', '1', '--member'], ['--join']]) {
      const [port] = freePorts(1);
      await using instance = await startSwarmkeeper({
        args: ['--member-port', String(port), ...more, `127.0.0.1:${port}`],
      });
      assert.equal(await noticesOf(instance), 1);
    }
  });
});
