// What a user sees of the trackers of a torrent. The policy itself is in src/peer/discovery/trackers/tracker-policy.test.ts.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { PeerContentSchema } from '../../src/api/peer/peer-schemas.ts';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { TestUdpTracker } from '../../src/peer/discovery/trackers/testing/test-udp-tracker.ts';
import { readMetainfo } from '../../src/peer/store/base/local-metainfo.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { runSwarmkeeper, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { Stage } from './stage.ts';

const KEY = 'c0ffee'.repeat(5);
/** Nothing listens at the port of the discard service. */
const DEAD = 'http://127.0.0.1:9/announce';
const announceAll = (urls) => urls.flatMap((url) => ['--announce', url]);
const eventsOf = (process, name) => process.jsonLines.filter(({ event }) => event === name);

async function startPeer(stage) {
  const peer = stage.run('peer', '--api-port', '0', '--no-local-discovery');
  const { apiPort } = await peer.until('it listens', () => eventsOf(peer, 'listening')[0]);
  const url = `http://127.0.0.1:${apiPort}/api/v1/contents`;
  const headers = { 'content-type': 'application/json' };
  return {
    post: async (path, body = {}) => {
      const reply = await fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) });
      assert.ok(reply.ok, await reply.text());
    },
    contents: async () => (await (await fetch(url)).json()).contents.map((each) => PeerContentSchema.parse(each)),
  };
}

test('share names each tracker that does not work, and says when one answers after all', async (t) => {
  const stage = await Stage.open(t);
  await using working = await TestUdpTracker.open();
  await using silent = await TestUdpTracker.open();
  silent.manner = () => 'silence';
  await stage.write('film', 1_000);
  const urls = [`${DEAD}/${KEY}`, silent.url, working.url];
  const { process, shared } = await stage.share(stage.path('film'), '--no-local-discovery', ...announceAll(urls));
  assert.deepEqual(
    readMetainfo(await readFile(shared[0].torrent)).trackers,
    urls.map((url) => [url]),
  );
  await process.until('both warnings', () => eventsOf(process, 'announce-failed').length === 2);
  silent.manner = () => 'reply';
  assert.deepEqual(
    eventsOf(process, 'announce-failed').map(({ url }) => url),
    [`${DEAD}/***`, silent.url],
  );
  assert.equal((await process.until('the news', () => eventsOf(process, 'announce-works')[0])).url, silent.url);
  assert.match(process.stderr, /cannot announce to http:\S+: .*ECONNREFUSED.*\n.*has not answered within 5 seconds\n$/);
  assert.doesNotMatch(process.stderr, /nobody|c0ffee/);
});

test('share says that nobody can find a private file if its tracker is dead, also in the background', async (t) => {
  const stage = await Stage.open(t);
  await stage.write('film', 1_000);
  const args = [stage.path('film'), '--private', '--announce', DEAD];
  const warnings = /cannot announce to .*\n.*until a tracker answers, nobody can find what you share\n/;
  const { process } = await stage.share(...args);
  await process.until('the warnings', () => warnings.test(process.stderr));
  process.kill('SIGTERM');
  await process.ended();
  await startPeer(stage);
  const { code, stderr } = await runSwarmkeeper(['share', ...args, '--background', '--data', stage.path('data')]);
  assert.equal(code, 0);
  assert.match(stderr, warnings);
});

test('the status lists each tracker without its passkey, also while the download is paused', async (t) => {
  await using cluster = await startSwarmkeeper();
  const stage = await Stage.open(t, cluster);
  await using working = await TestUdpTracker.open();
  await using refusing = await TestUdpTracker.open();
  Object.assign(working, { peers: [{ host: '127.0.0.1', port: 9 }], seeders: 7, leechers: 3 });
  refusing.manner = ({ kind }) => (kind === 'connect' ? 'reply' : { error: `${KEY} is unknown` });
  const peer = await startPeer(stage);
  const sha1 = 'ab'.repeat(20);
  const urls = [working.url, `${refusing.url}?passkey=${KEY}`];
  await peer.post('', {
    content: `magnet:?xt=urn:btih:${sha1}${urls.map((url) => `&tr=${encodeURIComponent(url)}`).join('')}`,
  });
  const content = await waitFor('all results', async () => {
    const [content] = await peer.contents();
    return (
      content.trackers.filter(({ lastAnnounce, nextAnnounce }) => lastAnnounce && nextAnnounce).length === 3 && content
    );
  });
  assert.deepEqual(
    content.trackers.map(({ url, isCluster, state, message, peers }) => [url, isCluster, state, message, peers]),
    [
      [`udp://127.0.0.1:${cluster.clientPort}`, true, 'working', null, 0],
      [working.url, undefined, 'working', null, 1],
      [`${refusing.url}?passkey=***`, undefined, 'failed', 'the tracker refused: *** is unknown', null],
    ],
  );
  assert.deepEqual([content.seeders, content.leechers, content.trackerError], [7, 3, null]);
  assert.doesNotMatch(JSON.stringify(content), /c0ffee/);
  await cluster.stop('SIGKILL');
  await waitFor('the outage', async () => (await peer.contents())[0].trackers[0].state === 'failed');
  await peer.post(`/${sha1}/pause`);
  const kept = await waitFor('no announce to be planned', async () => {
    const [{ state, trackers }] = await peer.contents();
    return state === 'paused' && trackers.every(({ nextAnnounce }) => nextAnnounce === null) && trackers;
  });
  assert.deepEqual(
    kept.map(({ state }) => state),
    ['failed', 'unused', 'failed'],
  );
  assert.deepEqual([kept[1].seeders, kept[1].lastAnnounce], [7, content.trackers[1].lastAnnounce]);
  assert.equal(kept[2].message, 'the tracker refused: *** is unknown');
});

test('the cluster and the tracker of a magnet link learn how much a download lacks', async (t) => {
  await using cluster = await startSwarmkeeper();
  await using other = await startSwarmkeeper();
  const stage = await Stage.open(t, cluster);
  await stage.write('film', 3_000_000);
  const { shared } = await stage.share(
    stage.path('film'),
    '--announce',
    `http://127.0.0.1:${other.clientPort}/announce`,
  );
  stage.run('get', shared[0].magnet, '-o', stage.path('copy'), '--download-rate', '16');
  for (const tracker of [cluster, other]) {
    await waitFor('the real number', async () => {
      const content = await new TrackerApi(tracker).content(parseInfoHash(shared[0].sha1));
      return content?.peers.some(({ left }) => left > 0 && left <= 3_000_000);
    });
  }
});

test('get accepts every form of announce URL that our tracker serves', async (t) => {
  const shapes = ['?pid=KEY', '/sq/KEY/announce', '/t/KEY', '/tracker.php?do=announce&uk=KEY'];
  const usual = ['/KEY/announce', '/announce/KEY', '/KEY/announce.php', '/announce.php?passkey=KEY'];
  await using tracker = await startSwarmkeeper({
    args: ['--private', ...shapes.flatMap((shape) => ['--announce-url', shape])],
  });
  const at = `127.0.0.1:${tracker.clientPort}`;
  const body = JSON.stringify({ users: [{ id: 'ann', passkey: KEY }] });
  const headers = { 'content-type': 'application/json' };
  assert.ok((await new TrackerApi(tracker).fetch('/api/v1/users', { method: 'POST', headers, body })).ok);
  const peer = await startPeer(await Stage.open(t));
  const paths = [...usual, ...shapes].map((path) => path.replace('KEY', KEY));
  const links = ['http', 'udp'].flatMap((protocol) =>
    paths.map((path) => `&tr=${encodeURIComponent(`${protocol}://${at}${path}`)}`),
  );
  await peer.post('', { content: `magnet:?xt=urn:btih:${'ab'.repeat(20)}${links.join('')}` });
  const trackers = await waitFor('all results', async () => {
    const [{ trackers }] = await peer.contents();
    return trackers.every(({ lastAnnounce }) => lastAnnounce) && trackers;
  });
  assert.equal(trackers.length, links.length);
  assert.deepEqual(
    trackers.filter(({ state }) => state !== 'working'),
    [],
  );
});
