import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freezableDisk } from '../../src/runtime/testing/storage-faults.ts';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startArtemis } from '../harness/brokers/artemis.ts';
import { missingArtemis } from '../harness/programs.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { type Stage, type StageMember, scenesUnderLoad } from './stage.ts';

const warnings = /is left out|has caught up/;

async function leftOutAt(asked: StageMember): Promise<string> {
  const { members } = await asked.api.cluster();
  return members.flatMap(({ name, isLeftOut }) => (isLeftOut ? name : [])).join();
}

async function allAreAwaited(stage: Stage): Promise<void> {
  await stage.voters(3);
  for (const each of stage.alive) await waitFor('nobody to be left out', async () => (await leftOutAt(each)) === '');
}

/** Makes a change that `victim` cannot store. Its reply must not leave before the master has left that voter out. */
async function changeWithout(master: StageMember, victim: StageMember): Promise<void> {
  await using client = await UdpClient.open('127.0.0.1', master.clientPort);
  await client.announce({ infoHash: newInfoHash(), port: 1 });
  assert.equal(await leftOutAt(master), victim.name);
}

function playFaults(t: TestContext, args: readonly string[]): Promise<void> | undefined {
  const disks = new Map(['a', 'b', 'c'].map((name) => [name, freezableDisk(t)]));
  if ([...disks.values()].includes(undefined)) return undefined;
  const members = Object.fromEntries([...disks].map(([name, disk]) => [name, { dataDir: join(disk!.folder, 'data') }]));
  const options = { args: ['--commit', 'all', ...args], members, warnings, electionTimeoutMs: 2_000 };
  return scenesUnderLoad(t, options, {
    'a slave hangs: changes wait until it is left out, and the other slave shows that too': async (stage) => {
      await allAreAwaited(stage);
      const master = await stage.master();
      const [victim, other] = stage.alive.filter((each) => each !== master);
      victim.pause();
      await changeWithout(master, victim);
      await stage.serves();
      const { stdout } = await runSwarmkeeper(['status', '--tracker', `127.0.0.1:${other.clientPort}`]);
      assert.ok(stdout.includes(`commit rule: all (left out: ${victim.name})`), stdout);
      assert.equal(await other.api.metric('voters_left_out'), 1);
      victim.resume();
      await allAreAwaited(stage);
      await waitFor('both events', () => /is left out.*has caught up/s.test(other.instance.process.stderr));
      await stage.assertNoElection();
    },

    'the disk of a slave hangs: the same, although the slave is alive': async (stage) => {
      const master = await stage.master();
      // The slave of the last scene would stay out for a while after a second failure.
      const victim = stage.alive.findLast((each) => each !== master)!;
      {
        await using _frozen = await disks.get(victim.name)!.freeze();
        await changeWithout(master, victim);
        await stage.serves();
      }
      await allAreAwaited(stage);
    },

    'the master is killed: the next one leaves it out until it is back': async (stage) => {
      const victim = await stage.master();
      await victim.kill();
      await stage.serves();
      await changeWithout(await stage.master(), victim);
      await victim.start();
      await allAreAwaited(stage);
    },
  });
}

test('--commit all', (t) => playFaults(t, []));

for (const startBroker of inSoak(startArtemis)) {
  test('--commit all through a broker', { skip: missingArtemis() }, async (t) => {
    await using broker = await startBroker();
    await playFaults(t, ['--broker', broker.url, '--broker-login-file', broker.loginFile]);
  });
}
