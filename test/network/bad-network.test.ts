import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeConnectRequest } from '../../src/bittorrent/bep15.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { ClientSocket } from '../faults/client-socket.ts';
import type { Stage } from '../faults/stage.ts';
import { newTransactionId } from '../harness/udp-client.ts';
import { causesNoElection } from './causes-no-election.ts';
import { CLIENT, type Lan, missingForLan } from './lan.ts';
import { scenesOnLan } from './lan-place.ts';

const FAULT_MS = 2_000;
const BAD_PATH = { loss: 0.1, duplicates: 0.1, delayMs: 0.2, jitterMs: 5 };
const PAUSE_MS = 20;
/** A member cannot tell a duplicated datagram from a replayed one, and lost frames can make a handshake take too long. */
const REFUSALS =
  /refused from the cluster's network: (?:\d+ (?:replayed datagrams|connections [\w ]+ failed handshake)(?:, )?)+(?:"|$)/;

test('three members on a bad network', { skip: missingForLan() }, (t) =>
  scenesOnLan(
    t,
    { warnings: REFUSALS },
    {
      'multicast between them is blocked: their connections are enough to keep the master': causesNoElection(
        ({ lan }) => lan.among(lan.names, { block: 'groups' }),
        async ({ stage }) => {
          const { members } = await (await stage.master()).api.cluster();
          assert.deepEqual(
            members.map(({ alive }) => alive),
            [true, true, true],
          );
        },
      ),

      'and to replace a dead one, which rejoins later': async (stage, lan) => {
        const master = await stage.master();
        await master.kill();
        await stage.serves();
        // The others find it where it was before.
        await master.start();
        await stage.voters(3);
        await stage.serves();
        await lan.heal();
      },

      'frames are lost, duplicated and reordered: the cluster keeps serving, even after the master is killed': async (
        stage,
        lan,
      ) => {
        await lan.among(lan.names, BAD_PATH);
        await Promise.all([stage.serves(), sleep(FAULT_MS)]);
        await stage.serves();
        const killed = await stage.master();
        await killed.kill();
        await stage.serves();
        await killed.start();
        await stage.serves();
        await waitFor('faults on all paths between members', async () => {
          const paths = (await lan.counts()).filter(({ from, to }) => from !== CLIENT && to !== CLIENT);
          return paths.every(({ lost, duplicated, overtaken }) => lost > 0 && duplicated > 0 && overtaken > 0);
        });
        await lan.heal();
        await stage.voters(3);
      },

      'no member can reach another: none answers clients until they are reconnected': async (stage, lan) => {
        await lan.among(lan.names, { block: 'everything' });
        // The master keeps answering until its lease ends.
        await waitFor('all members to refuse requests', async () => (await refusing(stage)) === lan.names.length);
        assert.deepEqual(await answersWithin(FAULT_MS, stage, lan), []);
        await lan.heal();
        await stage.voters(3);
      },
    },
  ),
);

/** The number of instances that reply with status 503. */
async function refusing(stage: Stage): Promise<number> {
  const statuses = await Promise.all(stage.alive.map(async ({ api }) => (await api.request('GET', '/scrape')).status));
  return statuses.filter((status) => status === 503).length;
}

/** Sends requests to the group and to every instance for some time. Returns the ports of those that answered. */
async function answersWithin(ms: number, stage: Stage, lan: Lan): Promise<number[]> {
  await using socket = await ClientSocket.open(lan.host(CLIENT).address);
  const answers: number[] = [];
  socket.onReply((_, source) => answers.push(source));
  for (const end = performance.now() + ms; performance.now() < end;) {
    socket.send(encodeConnectRequest(newTransactionId()), stage.network.group);
    for (const { host, clientPort: port } of stage.alive) {
      socket.send(encodeConnectRequest(newTransactionId()), { host, port });
    }
    await sleep(PAUSE_MS);
  }
  return answers;
}
