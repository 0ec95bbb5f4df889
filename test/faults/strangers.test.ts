import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import {
  MAX_UNSENT_DATAGRAMS,
  type MulticastSocket,
  openMulticastSocket,
} from '../../src/net/discovery/multicast-socket.ts';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { formatGroup, testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { type Stage, scenesUnderLoad } from './stage.ts';

const HOST = '127.0.0.1';
const REFUSED = 'member_messages_refused_total';
const REFUSALS = /refused from the cluster's network/;
const OTHER_CLUSTER = /another cluster with this name runs at 127\.0\.0\.1 \([0-9a-f-]+\): they never merge/;
/** Long enough for several keepalives of every member. */
const A_WHILE_MS = 1_000;
const GARBAGE = 200;
const WITH_KEY = ['--key-file', keyFile()];

test('a cluster with a key', (t) =>
  scenesUnderLoad(
    t,
    { args: WITH_KEY, warnings: OTHER_CLUSTER },
    {
      'never merges with another cluster of the same name and key: each keeps its own data and reports the other':
        meetOtherCluster,

      'refuses and counts garbage, replayed datagrams and connections without the key, and nothing changes': async (
        stage,
      ) => {
        stage.allowWarnings(REFUSALS);
        const recorded: Uint8Array[] = [];
        const wire = await hear(t, stage, recorded);
        await waitFor('datagrams to record', () => recorded.length > 30);
        const past = recorded.slice(0, 30);

        // Every member refuses them, except the one that sent the original: members ignore their own datagrams.
        await inject(wire, stage, [...past, ...past.toReversed(), ...past], 2);

        const garbage = Array.from({ length: GARBAGE }, () => randomBytes(randomInt(1, 1_300)));
        await inject(wire, stage, garbage, 3);
        const changed = past.map((datagram) => {
          const copy = Uint8Array.from(datagram);
          copy[randomInt(copy.length)] ^= 1;
          return copy;
        });
        await inject(wire, stage, changed, 2);

        const last = await refused(stage);
        for (const { instance } of stage.alive) {
          await talkTo(instance.listening.memberPort, randomBytes(5_000));
          await talkTo(instance.listening.memberPort, Buffer.from('GET / HTTP/1.1\r\n\r\n'));
          await shakeHands(instance.listening.memberPort);
        }
        await refusedMore(stage, last, 3 * 3);
        await unmoved(stage);
      },

      'keeps out instances without the key or with another key: they cannot join, learn nothing and disturb no member':
        async (stage) => {
          for (const args of [[], ['--key-file', keyFile()]]) {
            const before = await refused(stage);
            await using stranger = await startSwarmkeeper({
              network: stage.network,
              args: ['--expect', '3', '--name', 'stranger', ...args],
            });
            const api = new TrackerApi(stranger);
            await refusedMore(stage, before, 1);
            await waitFor(
              'it to receive messages of the members and refuse them',
              async () => (await api.metric(REFUSED)) > 0,
            );
            await sleep(A_WHILE_MS);
            const { master: follows, members } = await api.cluster();
            assert.deepEqual([follows, members.length], [null, 1]);
            assert.deepEqual(await api.contents(), []);
          }
          await unmoved(stage);
        },
    },
  ));

async function meetOtherCluster(stage: Stage): Promise<void> {
  const dataDir = temporaryFolder();
  const elsewhere = testNetwork();
  assert.equal(elsewhere.cluster, stage.network.cluster);
  const infoHash = newInfoHash();
  const founded = await startSwarmkeeper({ dataDir, network: elsewhere, args: WITH_KEY });
  await using client = await UdpClient.open('127.0.0.1', founded.clientPort);
  await client.announce({ infoHash });
  assert.equal((await founded.stop()).code, 0);

  // Restart it in the multicast group of the other cluster's members.
  await using other = await startSwarmkeeper({
    dataDir,
    network: elsewhere,
    args: [...WITH_KEY, '--member-group', formatGroup(stage.network.memberGroup)],
  });
  const otherApi = new TrackerApi(other);
  await waitFor('both clusters to report each other', () =>
    [other.process, ...stage.alive].every(({ stderr }) => OTHER_CLUSTER.test(stderr)),
  );
  // A restarted instance must still not join the other cluster.
  const slave = await stage.slave();
  await slave.kill();
  await slave.start();
  await stage.voters(3);
  const { master, self, members } = await otherApi.cluster();
  assert.deepEqual([master, members.length], [self, 1]);
  assert.deepEqual(
    (await otherApi.contents()).map(({ sha1 }) => sha1),
    [Buffer.from(infoHash).toString('hex')],
  );
  for (const { api } of stage.alive) {
    assert.equal(await api.content(infoHash), undefined);
    assert.equal((await api.cluster()).members.length, 3);
  }
  await stage.assertNoElection();
}

function keyFile(): string {
  const path = join(temporaryFolder(), 'key');
  writeFileSync(path, formatMemberKey(generateMemberKey()), { mode: 0o600 });
  return path;
}

async function hear(t: TestContext, { network }: Stage, heard: Uint8Array[]): Promise<MulticastSocket> {
  const { host: group, port } = network.memberGroup;
  const socket = await openMulticastSocket({ group, port, host: HOST, onDatagram: (datagram) => heard.push(datagram) });
  t.after(() => socket.close());
  return socket;
}

/**
 * Sends datagrams to the members and waits until they have refused them. Sends a few at a time, so that no socket drops any, even if a
 * member stalls.
 * @param refusals the least number of members that refuse each datagram
 */
async function inject(
  wire: MulticastSocket,
  stage: Stage,
  datagrams: readonly Uint8Array[],
  refusals: number,
): Promise<void> {
  const before = await refused(stage);
  for (const [i, datagram] of datagrams.entries()) {
    wire.send(datagram);
    if ((i + 1) % MAX_UNSENT_DATAGRAMS === 0) await refusedMore(stage, before, (i + 1) * refusals);
  }
  await refusedMore(stage, before, datagrams.length * refusals);
}

/** The number of messages that all members together have refused so far. */
async function refused({ alive }: Stage): Promise<number> {
  const counts = await Promise.all(alive.map(({ api }) => api.metric(REFUSED)));
  return counts.reduce((sum, count) => sum + count, 0);
}

async function refusedMore(stage: Stage, before: number, least: number): Promise<void> {
  await waitFor(`the members to refuse ${least} messages`, async () => (await refused(stage)) - before >= least);
}

/** Checks that the cluster still has its three members and its master. */
async function unmoved(stage: Stage): Promise<void> {
  for (const { api } of stage.alive) assert.equal((await api.cluster()).members.length, 3);
  await stage.assertNoElection();
}

/** Sends bytes to a member's port and waits until the member closes the connection. */
async function talkTo(port: number, bytes: Uint8Array): Promise<void> {
  const socket = connect(port, HOST).on('error', () => {});
  socket.write(bytes);
  socket.resume();
  await closed(socket);
}

/** Tries a TLS handshake with another key. */
async function shakeHands(port: number): Promise<void> {
  const pskCallback = () => ({ psk: randomBytes(32), identity: 'swarmkeeper member' });
  const socket = connectTls({ port, host: HOST, checkServerIdentity: () => undefined, pskCallback });
  let letIn = false;
  socket.on('secureConnect', () => {
    letIn = true;
  });
  socket.on('error', () => {});
  await closed(socket);
  assert.equal(letIn, false);
}

function closed(socket: Socket): Promise<void> {
  return new Promise((resolve) => socket.once('close', () => resolve()));
}
