import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeConnectRequest, parseReply } from '../../src/bittorrent/bep15.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { Stage, StageMember } from '../faults/stage.ts';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import { withoutElection } from './causes-no-election.ts';
import { CUTS, cutOff } from './cuts.ts';
import { FirstTries } from './first-tries.ts';
import { CLIENT, type Lan, missingForLan } from './lan.ts';
import { FAULT_MS, type LanScene, scenesOnLan } from './lan-place.ts';

/** Longer than the lease, and much shorter than the election timeout. */
const STALL_MS = 400;
const STALLS = scaled({ usual: 2, soak: 3 });
const SOME_ANSWERS = scaled({ usual: 30, soak: 100 });
const GROUP_REQUESTS = 100;

const skip = missingForLan() || missingPrograms('nft', 'ss');

interface Scene {
  readonly stage: Stage;
  readonly lan: Lan;
  readonly master: StageMember;
  readonly slaves: readonly StageMember[];
  readonly tries: FirstTries;
}

test('clients get an answer to every request without retrying', { skip }, (t) =>
  scenesOnLan(
    t,
    {},
    {
      'at the group: exactly one, from the address of the master': onlyMasterAnswersGroup,

      'at any instance and at the group, while the master stalls': whileAsking(
        'everyone',
        async ({ stage, master, tries }) => {
          await withoutElection(stage, async () => {
            for (let stall = 0; stall < STALLS; stall++) {
              master.pause();
              await sleep(STALL_MS);
              master.resume();
              await tries.answered(SOME_ANSWERS);
            }
          });
        },
      ),

      'at slaves, while the master is paused and replaced': whileAsking('slaves', async ({ stage, master }) => {
        master.pause();
        await stage.watch.takeoverFrom(master);
        master.resume();
      }),

      'at slaves, while the master is cut off': whileAsking('slaves', async ({ stage, lan, master }) => {
        await cutOff(lan, master.name, lan.names, CUTS[0]);
        await stage.watch.takeoverFrom(master);
      }),

      'at slaves, while one can reach the other but not the master': whileAsking(
        'slaves',
        async ({ stage, lan, master, slaves }) => {
          const [slave] = slaves;
          await withoutElection(stage, async () => {
            await lan.among([master.name, slave.name], { block: 'everything' });
            await sleep(FAULT_MS);
            await waitFor('an answer by HTTP', async () => (await slave.api.request('GET', '/scrape')).status === 200);
            await lan.heal();
          });
        },
      ),

      'at slaves, while the connection of one to the master hangs and is replaced': whileAsking(
        'slaves',
        async ({ stage, lan, master, slaves: [slave] }) => {
          const run = (program: 'nft' | 'ss', ...args: string[]) =>
            lan
              .host(slave.name)
              .namespace.within(() => execFileSync(findProgram(program)!, args, { encoding: 'utf8' }));
          const connections = () =>
            [...run('ss', '-Htn', 'state', 'established', 'dst', master.host).matchAll(/:(\d+) +\S+:(\d+)/g)].map(
              ([, own, other]) => `tcp sport ${other} tcp dport ${own}`,
            );
          await withoutElection(stage, async () => {
            const hanging = await waitFor('a connection', () => connections().length > 0 && connections());
            const rules = hanging.map((ports) => `ip saddr ${master.host} ${ports} drop;`).join(' ');
            run('nft', `table ip hang { chain input { type filter hook input priority 0; ${rules} }; }`);
            await waitFor('another connection', () => connections().some((ports) => !hanging.includes(ports)));
            run('nft', 'delete table ip hang');
          });
        },
      ),
    },
  ),
);

async function onlyMasterAnswersGroup(stage: Stage, lan: Lan): Promise<void> {
  const master = await stage.master();
  const { group } = stage.network;
  await using socket = await lan.socket(CLIENT);
  const sources = new Map<number, string[]>();
  socket.on('message', (datagram, from) => {
    const { transactionId } = parseReply(datagram, 4);
    sources.set(transactionId, [...(sources.get(transactionId) ?? []), `${from.address}:${from.port}`]);
  });
  for (let id = 1; id <= GROUP_REQUESTS; id++) socket.send(encodeConnectRequest(id), group.port, group.host);
  await waitFor('all replies', () => sources.size === GROUP_REQUESTS);
  // An instance reads its sockets in turn. So once it has sent two more replies, it has also sent every reply to the requests
  // above.
  for (const [i, { name, host, clientPort }] of [...stage.alive, ...stage.alive].entries()) {
    const id = GROUP_REQUESTS + 1 + i;
    socket.send(encodeConnectRequest(id), clientPort, host);
    await waitFor(`a reply from ${name}`, () => sources.has(id));
  }
  for (let id = 1; id <= GROUP_REQUESTS; id++) {
    assert.deepEqual(sources.get(id), [`${master.host}:${master.clientPort}`], `request ${id}`);
  }
}

/** @param fault starts a fault, and may return before the fault ends */
function whileAsking(whom: 'slaves' | 'everyone', fault: (place: Scene) => Promise<void>): LanScene {
  return async (stage, lan) => {
    const master = await stage.master();
    const slaves = stage.alive.filter((member) => member !== master);
    const targetOf = ({ host, clientPort: port }: StageMember) => ({ host, port });
    const targets = [...slaves.map(targetOf), ...(whom === 'everyone' ? [targetOf(master), stage.network.group] : [])];
    await using tries = await FirstTries.start(lan.host(CLIENT).address, targets);
    await fault({ stage, lan, master, slaves, tries });
    await tries.answered(SOME_ANSWERS);
    const { asked, lost } = await tries.end();
    assert.equal(
      lost.length,
      0,
      `${lost.length} of ${asked} requests got no answer, for example: ${lost.slice(0, 20)}`,
    );
    await lan.heal();
    await stage.voters(3);
  };
}
