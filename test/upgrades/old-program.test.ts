import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { NEWEST_LEVEL } from '../../src/tracker/base/feature-levels.ts';
import {
  runSwarmkeeper,
  type SwarmkeeperInstance,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { NEXT_LEVEL, nextRelease } from './next-release.ts';
import { programOf, releaseOf } from './releases.ts';

const REASON = /cannot join the cluster, because its program is too old: upgrade the program/;

const REFUSAL = /an instance at 127\.0\.0\.1 cannot join, because its program is too old: upgrade it/;

const clusterOf = (instance: SwarmkeeperInstance) => new TrackerApi(instance).cluster();

async function statusOf({ clientPort }: SwarmkeeperInstance): Promise<string> {
  return (await runSwarmkeeper(['status', '--tracker', `127.0.0.1:${clientPort}`])).stdout;
}

test('an instance whose program is too old for the cluster says so, and joins when it can', async () => {
  await using release = await nextRelease();
  const network = testNetwork();
  const args = ['--expect', '1'];
  await using folder = await temporaryFolder();
  const other = { network, args, dataDir: folder.path };
  await using founder = await startSwarmkeeper(other);
  await waitFor('another cluster', async () => (await clusterOf(founder)).master !== null);
  await founder.stop();

  await using newer = await startSwarmkeeper({ network, args, program: release.program });
  await waitFor('the next feature level', async () => (await clusterOf(newer)).featureLevel === NEXT_LEVEL);

  await using old = await startSwarmkeeper({ network, args: ['--expect', '3', '--name', 'old'] });
  await old.process.until('it logs the reason', () => REASON.test(old.process.stderr));
  const warning = new RegExp(`warning: old ${REASON.source}`);
  await waitFor('the status to show it', async () => warning.test(await statusOf(old)));

  await newer.stop();
  await using _other = await startSwarmkeeper(other);
  await waitFor('it to join a cluster that it supports', async () => (await clusterOf(old)).members.length === 2);
  await waitFor('the warning to disappear', async () => !REASON.test(await statusOf(old)));
});

test('an instance of release 0.7.0 does not join, and both sides say why', async () => {
  const program = await programOf(releaseOf('0.7.0'));
  await using newer = await startSwarmkeeper({ args: ['--expect', '1'] });
  await waitFor('the newest feature level', async () => (await clusterOf(newer)).featureLevel === NEWEST_LEVEL);
  await using old = await startSwarmkeeper({ program, network: newer.network, args: ['--expect', '3'] });
  await old.process.until('it logs the reason', () => REASON.test(old.process.stderr));
  await newer.process.until('the master logs the reason', () => REFUSAL.test(newer.process.stderr));
});

test('the cluster reports an instance of release 0.1.0, which cannot say itself why it does not join', async () => {
  const program = await programOf(releaseOf('0.1.0'));
  await using newer = await startSwarmkeeper({ args: ['--expect', '1'] });
  await waitFor('the newest feature level', async () => (await clusterOf(newer)).featureLevel === NEWEST_LEVEL);
  await using _old = await startSwarmkeeper({
    program,
    network: newer.network,
    args: ['--expect', '3'],
  });
  await newer.process.until('the master logs the reason', () => REFUSAL.test(newer.process.stderr));
  await waitFor('the status to name it', async () => REFUSAL.test(await statusOf(newer)));
});
