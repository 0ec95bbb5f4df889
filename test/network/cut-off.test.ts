import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { StageMember } from '../faults/stage.ts';
import { missingPrograms } from '../harness/programs.ts';
import { causesNoElection } from './causes-no-election.ts';
import { CUTS, type Cut, cutOff } from './cuts.ts';
import { setFirewall } from './firewall.ts';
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
  { skip: missingForLan() || missingPrograms('nft') },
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
        'if only small packets reach it, and the master and the slave itself warn of that': causesNoElection(
          async ({ lan, master, slave }) => {
            const { namespace } = lan.host(slave.name);
            namespace.within(() => setFirewall(['meta length < 500 accept']));
            for (const { name, api } of [master, slave]) {
              await waitFor(`${name} to see that ${slave.name} is behind`, async () => {
                const { members } = await api.cluster();
                return members.some((each) => each.name === slave.name && each.isBehind);
              });
            }
            namespace.within(() => setFirewall());
          },
        ),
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
