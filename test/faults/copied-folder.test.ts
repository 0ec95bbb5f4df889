import assert from 'node:assert/strict';
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { Ended } from '../harness/start-swarmkeeper.ts';
import { type Stage, type StageMember, scenesUnderLoad } from './stage.ts';

const OLDER_DATA = /started with outdated data|has its data back/;

test('a copy of a data folder', (t) =>
  scenesUnderLoad(
    t,
    {},
    {
      'is refused while the original is in use, and the original keeps running': async (stage) => {
        const original = await stage.slave();
        await original.kill();
        await cp(original.dataDir, stage.folderOf('copy'), { recursive: true });
        await original.start();
        await stage.voters(3);
        assertRefused(await stage.runRefused('copy'));
        assert.ok(original.alive, original.stderr);
        await stage.voters(3);
        await stage.assertNoElection();
      },

      'can replace the original, which is refused from then on': async (stage) => {
        const original = await stage.slave();
        await original.kill();
        await cp(original.dataDir, stage.folderOf('successor'), { recursive: true });
        const copy = await stage.add('successor');
        await stage.voters(3);
        assertRefused(await stage.runRefused(original.name));
        assert.ok(copy.alive, copy.stderr);
        await stage.voters(3);
        await stage.assertNoElection();
      },

      'that is older can replace the folder of a slave, which recovers the missing entries and reports the problem':
        async (stage) => {
          stage.allowWarnings(OLDER_DATA);
          await putBack(stage, await stage.slave());
          await stage.assertNoElection();
        },

      'that is older can replace the folder of the master in the same way': async (stage) =>
        putBack(stage, await stage.master()),
    },
  ));

async function putBack(stage: Stage, victim: StageMember): Promise<void> {
  const copy = join(temporaryFolder(), 'copy');
  assert.equal((await victim.instance.stop()).code, 0);
  await cp(victim.dataDir, copy, { recursive: true });
  await victim.start();
  await stage.voters(3);
  // It must acknowledge changes that the copy lacks.
  const written = () => victim.api.metric('disk_sync_seconds_count');
  const before = await written();
  await waitFor('it to store changes', async () => (await written()) > before + 2);
  await stage.serves();
  assert.equal((await victim.instance.stop()).code, 0);
  await rm(victim.dataDir, { recursive: true });
  await cp(copy, victim.dataDir, { recursive: true });
  await victim.start();
  await stage.voters(3);
  const other = stage.alive.find((member) => member !== victim)!;
  await waitFor('the problem to be reported', async () => {
    const { members } = await other.api.cluster();
    return members.find(({ name }) => name === victim.name)!.problems.includes('older-data');
  });
  await waitFor('its own warning', () => /started with outdated data/.test(victim.stderr));
}

function assertRefused({ code, signal, stdout, stderr }: Ended): void {
  assert.deepEqual([code, signal], [1, null], `${stdout}${stderr}`);
  assert.match(stderr, /another instance is running with a copy of this data folder/);
}
