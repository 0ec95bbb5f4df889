import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { StageMember } from '../faults/stage.ts';
import { causesNoElection } from './causes-no-election.ts';
import { CUTS, type Cut, cutOff } from './cuts.ts';
import { missingForLan } from './lan.ts';
import { scenesOnLan } from './lan-place.ts';

const isCutOff = (cut: Cut) =>
  causesNoElection(async ({ lan, master, slave }) => {
    await cutOff(lan, slave.name, lan.names, cut);
    if (!cut.isHeard) await loses(master, slave);
    if (!cut.hears) await loses(slave, master);
  });

test(
  'a slave that is cut off does not disturb the others, and catches up when it is back',
  { skip: missingForLan() },
  (t) =>
    scenesOnLan(
      t,
      {},
      {
        ...Object.fromEntries(CUTS.map((cut) => [`if it ${cut.what}`, isCutOff(cut)])),
        'if it can reach all members except the master': causesNoElection(async ({ lan, master, slave }) => {
          await lan.among([master.name, slave.name], { block: 'everything' });
          await loses(slave, master);
        }),
      },
    ),
);

/** Waits until a member considers another one dead. */
async function loses(who: StageMember, whom: StageMember): Promise<void> {
  await waitFor(`${who.name} to consider ${whom.name} dead`, async () => {
    const { members } = await who.api.cluster();
    return members.some(({ name, alive }) => name === whom.name && !alive);
  });
}
