import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceOf, answerOf } from '../../src/tracker/front-ends/websocket/testing/test-browsers.ts';
import { TestSocket } from '../../src/tracker/front-ends/websocket/testing/test-socket.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { programOf, releaseOf } from './releases.ts';

/** The last release without WebSockets. */
const release = releaseOf('0.2.0');

test(`browsers meet at two upgraded instances of a cluster that ${release.version} has founded`, async () => {
  await using old = await startSwarmkeeper({ program: await programOf(release) });
  const joining = (name: string) => startSwarmkeeper({ network: old.network, args: ['--expect', '3', '--name', name] });
  await using one = await joining('one');
  await using two = await joining('two');
  await waitFor('three voters', async () => {
    const { members } = await new TrackerApi(two).cluster();
    return members.filter(({ voter }) => voter).length === 3;
  });
  using seeder = await TestSocket.open(`ws://127.0.0.1:${one.clientPort}`);
  using leecher = await TestSocket.open(`ws://127.0.0.1:${two.clientPort}`);
  await seeder.ask(announceOf('seeder', 0, { left: 0 }));
  await leecher.waitForPeers(1);
  leecher.send(announceOf('leecher', 5));
  seeder.send(answerOf('seeder', await seeder.next('offer')));
  await leecher.next('answer');

  await using client = await UdpClient.open('127.0.0.1', old.clientPort);
  await client.announce({ infoHash: newInfoHash() });
  assert.equal(await new TrackerApi(old).metric('member_messages_refused_total'), 0);
});
