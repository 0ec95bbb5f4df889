import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { type Stage, type StageMember, scenesUnderLoad } from './stage.ts';

test('an instance whose data folder is replaced by an older copy recovers the missing entries and reports the problem', (t) =>
  scenesUnderLoad(
    t,
    { warnings: /started with outdated data|has its data back/ },
    {
      'a slave': async (stage) => {
        await putBack(stage, await stage.slave());
        await stage.assertNoElection();
      },

      'the master': async (stage) => putBack(stage, await stage.master()),
    },
  ));

async function putBack(stage: Stage, victim: StageMember): Promise<void> {
  const copy = join(temporaryFolder(), 'copy');
  assert.equal((await victim.instance.stop()).code, 0);
  cpSync(victim.dataDir, copy, { recursive: true });
  await victim.start();
  await stage.voters(3);
  // It must acknowledge changes that the copy lacks.
  const written = () => victim.api.metric('disk_sync_seconds_count');
  const before = await written();
  await waitFor('it to store changes', async () => (await written()) > before + 2);
  await stage.serves();
  assert.equal((await victim.instance.stop()).code, 0);
  rmSync(victim.dataDir, { recursive: true });
  cpSync(copy, victim.dataDir, { recursive: true });
  await victim.start();
  await stage.voters(3);
  const other = stage.alive.find((member) => member !== victim)!;
  await waitFor('the problem to be reported', async () => {
    const { members } = await other.api.cluster();
    return members.find(({ name }) => name === victim.name)!.problems.includes('older-data');
  });
  await waitFor('its own warning', () => /started with outdated data/.test(victim.stderr));
}
