import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '../../../test/harness/start-cluster.ts';
import {
  DEFAULT_ELECTION_TIMEOUT_MS,
  runSwarmkeeper,
  type SwarmkeeperInstance,
} from '../../../test/harness/start-swarmkeeper.ts';
import { SettingsSchema } from '../../api/schemas.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { pastEvents } from '../admin/cluster-events.ts';
import { askApi } from '../tracker-client/api-client.ts';

const TIMEOUT_MS = 30_000;
/** Longer than the lease, the default timeout, the patience of the failure detector and that for the serving thread. */
const STALL_MS = 1_500;

const addressOf = ({ clientPort }: SwarmkeeperInstance) => ({ host: '127.0.0.1', port: clientPort });
const ready = ({ url }: SwarmkeeperInstance) =>
  waitFor('it to be ready', async () => (await fetch(`${url}/readyz`)).ok);

async function whileStalled(instances: readonly SwarmkeeperInstance[], wait: () => Promise<unknown>): Promise<void> {
  for (const { process } of instances) process.kill('SIGSTOP');
  try {
    await wait();
  } finally {
    for (const { process } of instances) process.kill('SIGCONT');
  }
}

test('with --election-timeout, stalls cause no election, and a killed master is replaced without waiting', async () => {
  await using cluster = await startCluster({ args: ['--election-timeout', String(TIMEOUT_MS)] });
  const master = await cluster.master();
  const slaves = await cluster.slaves();
  const settings = await askApi(addressOf(master), '/api/v1/settings', SettingsSchema);
  assert.equal(settings.electionTimeoutMs, TIMEOUT_MS);
  assert.match(settings.joinCommand, /--election-timeout 30000/);
  await cluster.agree();
  const disturbances = () =>
    Promise.all(
      cluster.instances.map(async (instance) =>
        (await pastEvents(addressOf(instance))).flatMap(({ kind, text }) =>
          ['suspected', 'election', 'master', 'problem', 'no-quorum'].includes(kind) ? text : [],
        ),
      ),
    );
  const before = await disturbances();
  for (const stalled of [[master], slaves, cluster.instances]) {
    await whileStalled(stalled, () => sleep(STALL_MS));
    for (const instance of cluster.instances) await ready(instance);
    assert.deepEqual(await disturbances(), before);
  }
  await master.stop('SIGKILL');
  await cluster.waitForMaster(TIMEOUT_MS / 2);
});

test('status --why suggests the option at every instance after two elections that stalls caused', async () => {
  await using cluster = await startCluster({ electionTimeoutMs: DEFAULT_ELECTION_TIMEOUT_MS });
  for (let stalls = 0; stalls < 2; stalls++) {
    const master = await cluster.master();
    const i = cluster.instances.indexOf(master);
    const { term } = await cluster.statusOf(i);
    const knowsNext = (j: number) =>
      waitFor('another master', async () => {
        const status = await cluster.statusOf(j);
        return status.term > term && status.master !== null;
      });
    await whileStalled([master], () => Promise.all([knowsNext((i + 1) % 3), knowsNext((i + 2) % 3)]));
    await knowsNext(i);
  }
  await cluster.agree();
  for (const { clientPort } of cluster.instances) {
    const { stdout } = await runSwarmkeeper(['status', '--why', '--tracker', `127.0.0.1:${clientPort}`]);
    assert.match(stdout, /elections in the last day followed a stall.*\n.*--election-timeout \d+000\./);
  }
});

test('an election timeout out of range is refused', async () => {
  for (const value of ['199', '60001', '1s']) {
    const { code, stderr } = await runSwarmkeeper(['up', '--election-timeout', value]);
    assert.equal(code, 2);
    assert.match(stderr, /--election-timeout.*Give a whole number from 200 to 60000/);
  }
});
