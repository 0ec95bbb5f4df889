import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { PeerStatus } from '../../src/api/peer/peer-schemas.ts';
import { findTracker } from '../../src/cli/tracker-client/find-tracker.ts';
import { DEADLINE_MS, waitFor } from '../../src/runtime/testing/wait-for.ts';
import { suspend } from '../harness/processes.ts';
import {
  runSwarmkeeper,
  type SwarmkeeperInstance,
  type SwarmkeeperProcess,
  startSwarmkeeper,
} from '../harness/start-swarmkeeper.ts';
import { asking, formatGroup, type TestGroup, testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { LAST_RELEASE, programOf } from '../upgrades/releases.ts';
import { Stage } from './stage.ts';

describe('two clusters on one port', { concurrency: 2 }, () => {
  for (const where of ['another group', 'the same group']) {
    test(`a peer tells nothing to a cluster in ${where} while its own is silent, even after a restart`, async (t) => {
      const { group } = testNetwork();
      await using ours = await startCluster('ours', group);
      const stage = await Stage.open(t, ours);
      const first = await startPeer(stage);
      await first.share('first.txt');
      await lists(ours, 'first.txt');
      await using theirs = await startCluster('theirs', where === 'the same group' ? group : besides(group));

      await suspend(ours.pid);
      await first.share('second.txt');
      const ignored = await said(first.process, 'cluster-ignored');
      assert.deepEqual([ignored.cluster, ignored.tracker], ['theirs', `127.0.0.1:${theirs.clientPort}`]);
      const { tracker, clusterNotice } = await first.status();
      assert.deepEqual([tracker, clusterNotice], [null, ignored.message]);
      await first.process.until('the warning', () => first.process.stderr.includes('belongs to the cluster'));
      first.process.kill('SIGTERM');
      await first.process.ended();
      const second = await startPeer(stage);
      await waitFor('it to ignore the other', async () => (await second.status()).clusterNotice);

      ours.process.kill('SIGCONT');
      await lists(ours, 'second.txt');
      assert.deepEqual(await new TrackerApi(theirs).contents(), []);
    });
  }

  test('commands do not take the cluster of another group, or of another name than --cluster', async (t) => {
    const network = testNetwork();
    await using theirs = await startCluster('theirs', besides(network.group));
    const { folder } = await Stage.open(t);
    const env = { ...process.env, XDG_DATA_HOME: folder };
    const run = (...args: string[]) => runSwarmkeeper(args, { env });
    const [byName, ...byGroup] = await Promise.all([
      run('status', ...asking(theirs.network), '--cluster', 'ours'),
      ...['contents', 'step-down'].map((command) => run(command, ...asking(network))),
    ]);
    for (const { code, stdout, stderr } of [byName, ...byGroup]) {
      assert.deepEqual([code, stdout], [1, ''], stderr);
      assert.match(stderr, /no tracker answers/);
    }
    assert.match(byName.stderr, /start again with --cluster theirs/);
    for (const { stderr } of byGroup)
      assert.ok(stderr.includes(`--group ${formatGroup(theirs.network.group)}`), stderr);
    const { stdout } = await run('status', '--json', ...asking(theirs.network), '--cluster', 'theirs');
    assert.equal(JSON.parse(stdout).cluster, 'theirs');
  });

  test('a command recognizes a cluster of the last release by its name', async () => {
    await using old = await startSwarmkeeper({ program: await programOf(LAST_RELEASE) });
    const { cluster, group } = old.network;
    await using _ = await startCluster('theirs', group);
    const place = { group, interfaces: ['127.0.0.1'], name: cluster, timeoutMs: DEADLINE_MS };
    assert.deepEqual(await findTracker(place), { host: '127.0.0.1', port: old.clientPort });
  });

  test('a peer says that it uses a new cluster of the same name, and returns to its own', async (t) => {
    const { group } = testNetwork();
    await using ours = await startCluster('ours', group);
    const stage = await Stage.open(t, ours);
    await stage.write('file', 1_000);
    const { process } = await stage.share(stage.path('file'));
    await using other = await startCluster('ours', group);
    await suspend(ours.pid);
    assert.equal((await said(process, 'cluster-adopted')).tracker, `127.0.0.1:${other.clientPort}`);
    await lists(other, 'file');
    ours.process.kill('SIGCONT');
    assert.equal((await said(process, 'cluster-returned')).tracker, `127.0.0.1:${ours.clientPort}`);
    await process.until('both messages', () => /so it uses another cluster.*has returned/s.test(process.stderr));
  });
});

function startCluster(cluster: string, group: TestGroup): Promise<SwarmkeeperInstance> {
  const network = { ...testNetwork(), cluster, group };
  return startSwarmkeeper({ network, args: ['--cluster', cluster, '--group', formatGroup(group)] });
}

/** Returns another group with the same port. */
function besides({ port }: TestGroup): TestGroup {
  return { host: testNetwork().group.host, port };
}

async function startPeer(stage: Stage) {
  const process = stage.run('peer', '--api-port', '0');
  const api = `http://127.0.0.1:${(await said(process, 'listening')).apiPort}/api/v1`;
  return {
    process,
    status: async () => (await (await fetch(`${api}/peer`)).json()) as PeerStatus,
    async share(name: string) {
      await stage.write(name, 1_000);
      const body = JSON.stringify({ path: stage.path(name) });
      const reply = await fetch(`${api}/shares`, {
        method: 'POST',
        body,
        headers: { 'content-type': 'application/json' },
      });
      assert.ok(reply.ok, await reply.text());
    },
  };
}

function said(process: SwarmkeeperProcess, what: string) {
  return process.until(what, () => process.jsonLines.find(({ event }) => event === what));
}

async function lists(tracker: SwarmkeeperInstance, name: string): Promise<void> {
  await waitFor(name, async () => (await new TrackerApi(tracker).contents()).some((each) => each.name === name));
}
