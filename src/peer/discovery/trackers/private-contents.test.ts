import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { EVENT_STOPPED } from '../../../bittorrent/bep15.ts';
import { encodeMetainfo } from '../../../bittorrent/metainfo-create.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { testContent } from '../../store/testing/test-content.ts';
import { hello, scene, until } from '../../swarm/testing/test-download.ts';
import { TestPeer } from '../../swarm/testing/test-peer.ts';
import { announceTo } from '../testing/announce-to.ts';
import { AnnouncedTestContent } from '../testing/test-content.ts';
import { TestUdpTracker } from './testing/test-udp-tracker.ts';
import { TrackerClient } from './tracker-client.ts';

// BEP 27: a private content is in the swarm of one tracker at a time.

/** Two trackers that return a peer with port 1 and 2. `said` has these ports and the switches, in order. */
async function twoTrackers(t: TestContext, isPrivate: boolean) {
  const trackers = [await TestUdpTracker.open(), await TestUdpTracker.open()];
  for (const [i, tracker] of trackers.entries()) tracker.peers = [{ host: '127.0.0.1', port: i + 1 }];
  const client = new TrackerClient();
  t.after(async () => {
    await client.close();
    for (const tracker of trackers) await tracker[Symbol.asyncDispose]();
  });
  const content = new AnnouncedTestContent(400, { isPrivate });
  const said: (number | 'switched')[] = [];
  const announce = () =>
    announceTo(
      client,
      content,
      trackers.map(({ url }) => [url]),
      { peers: ([{ port }]) => said.push(port), switched: () => said.push('switched') },
    );
  return {
    client,
    trackers,
    content,
    said,
    announce,
    heard: (count: number) => until('the replies', () => said.length >= count),
  };
}

test('drops its peers before it takes those of the next tracker, and returns to that one after a pause', async (t) => {
  const { trackers, said, announce, heard } = await twoTrackers(t, true);
  const announcing = announce();
  await heard(1);
  assert.deepEqual(trackers[1].heard, []);
  trackers[0].manner = () => ({ error: 'closed' });
  announcing.changed();
  await heard(3);
  await announcing.stop();
  trackers[0].manner = () => 'reply';
  announce();
  await heard(4);
  assert.deepEqual(said, [1, 'switched', 2, 2]);
});

test('leaves all trackers of a magnet link but one when it turns out to be private', async (t) => {
  const { trackers, content, said, announce, heard } = await twoTrackers(t, false);
  const announcing = announce();
  await heard(2);
  const kept = said[1] as number;
  content.isPrivate = true;
  announcing.changed();
  await heard(4);
  assert.deepEqual(said.slice(2), ['switched', kept]);
  await waitFor('the other tracker knows', () => trackers[2 - kept].announces.at(-1)?.event === EVENT_STOPPED);
});

test('a download that leaves its swarm keeps only the addresses that the user named, and ends attempts to connect', async (t) => {
  const secret = testContent([{ path: [], length: 100_000 }], { pieceLength: 16_384, isPrivate: true });
  const { download, enter, network } = await scene(t, secret);
  const { connections } = download;
  const [peer] = await enter('found', () => {});
  await until('there is a session', () => connections.sessions.size === 1);
  connections.candidates.add({ host: 'named', port: 1, isNamed: true });
  connections.leaveSwarm();
  await until('the connection is closed', () => peer.closed);
  assert.deepEqual(connections.candidates.endpoints, [{ host: 'named', port: 1, isNamed: true }]);
  const late = await network.transport('us').connect({ host: 'found', port: 1 });
  assert.equal(connections.open(late), undefined);
  late.close();
});

test('a download is connected to the peer of the second tracker only, once the first has failed', async (t) => {
  const { infoHash, infoBytes } = testContent([{ path: [], length: 9 }], { pieceLength: 16_384, isPrivate: true }).info;
  const { manager, network, folder } = await scene(t);
  const { client, trackers } = await twoTrackers(t, true);
  const peers: TestPeer[] = [];
  for (const port of [1, 2]) {
    const listener = await network.transport('127.0.0.1').listen('127.0.0.1', port, (link) => {
      peers[port] = new TestPeer(link, hello(infoHash));
    });
    t.after(() => listener.close());
  }
  const metainfo = encodeMetainfo(infoBytes, { trackers: trackers.map(({ url }) => [url]) });
  const content = await manager.enter({ infoHash, metainfo, folder, saveAs: 'secret' }, { trackers: client });
  await until('the first peer is connected', () => peers[1]?.heard.length > 0);
  trackers[0].manner = () => ({ error: 'closed' });
  content.moved();
  await until('only the second peer is connected', () => peers[1].closed && peers[2]?.heard.length > 0);
  assert.deepEqual(content.candidates.endpoints, [{ host: '127.0.0.1', port: 2 }]);
});
