import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceOf } from '../../src/tracker/front-ends/websocket/testing/test-browsers.ts';
import { TestSocket } from '../../src/tracker/front-ends/websocket/testing/test-socket.ts';
import { announceQuery, httpAnnounce } from '../harness/http-tracker.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { runSwarmkeeper, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { admission } from './command.ts';

const BLOCKED = /this tracker blocks your network/;

test('a blocked network loses its peers and is refused by every instance, also after a failover', async () => {
  await using cluster = await startCluster({ args: ['--trusted-proxy', '127.0.0.1', '--serve-threads', '2'] });
  const [slave, other] = await cluster.slaves();
  const infoHash = newInfoHash();
  const announce = async (client: string, port = 7_000) => {
    const query = announceQuery(infoHash, port);
    const reply = await fetch(`http://127.0.0.1:${slave.clientPort}/announce?${query}`, {
      headers: { 'x-forwarded-for': client },
    });
    return await reply.text();
  };
  const hosts = async () => (await new TrackerApi(slave).content(infoHash))!.peers.map(({ host }) => host).sort();
  for (const client of ['203.0.113.1', '203.0.113.2', '198.51.100.1', '2001:db8:1::1', '2001:db9::1'])
    await announce(client);
  const [busiest] = (await admission(other, 'networks')).events;
  assert.deepEqual(busiest, { event: 'network', network: '203.0.113.0/24', peers: 2 });

  const networks = ['203.0.113.0/24', '2001:db8::/32'];
  const { events } = await admission(slave, 'block', '203.0.113.9/24', '2001:DB8::/32');
  assert.deepEqual(events, [{ event: 'blocked', networks, contents: 1, peers: 3 }]);
  assert.deepEqual(await hosts(), ['198.51.100.1', '2001:db9::1']);
  await (await cluster.master()).stop('SIGKILL');
  await cluster.master();
  for (const client of ['203.0.113.1', '2001:db8:2::1']) assert.match(await announce(client), BLOCKED);
  assert.match(await announce('203.0.113.1', 0), BLOCKED, 'a client without a port gets no peers either');
  assert.match(await announce('198.51.100.1'), /interval/);

  const partly = await admission(other, 'unblock', '203.0.113.1');
  assert.match(partly.stderr, /still blocked; also unblock 203\.0\.113\.0\/24/);
  assert.equal((await admission(other, 'unblock', ...networks)).code, 0);
  assert.match(await announce('203.0.113.1'), /interval/);
});

test('a block covers UDP and WebSockets, and survives a restart', async () => {
  await using cluster = await startCluster({ instances: 1 });
  const { clientPort } = cluster.instances[0];
  const url = `ws://127.0.0.1:${clientPort}/announce`;
  await using browser = await TestSocket.open(url);
  await browser.ask(announceOf('seeder', 0));
  await using client = await UdpClient.open('127.0.0.1', clientPort);
  const infoHash = newInfoHash();
  await client.announce({ infoHash });
  assert.equal((await admission(cluster.instances[0], 'block', '127.0.0.0/8')).code, 0);
  await waitFor(
    'the browser to go',
    async () => (await new TrackerApi(cluster.instances[0]).metric('websocket_peers')) === 0,
  );
  for (const restarts of [false, true]) {
    if (restarts) await cluster.restart(0);
    await assert.rejects(client.announce({ infoHash }), BLOCKED);
    await assert.rejects(TestSocket.open(url), /403/);
  }
});

test('a content is blocked in one step in every mode, and `show` names it', async () => {
  await using tracker = await startSwarmkeeper();
  const api = new TrackerApi(tracker);
  const infoHash = newInfoHash();
  const sha1 = formatInfoHash(infoHash);
  const announce = () => httpAnnounce(tracker.clientPort, announceQuery(infoHash, 1, { name: 'film.mkv', size: 5 }));
  await api.addToList('allow', infoHash);
  for (const mode of ['open', 'deny', 'allow'] as const) {
    await api.setAdmissionMode(mode);
    await announce();
    const { events } = await admission(tracker, 'block', `magnet:?xt=urn:btih:${sha1}`);
    assert.deepEqual(events, [{ event: 'blocked', sha1s: [sha1], contents: 1, peers: 1 }]);
    await assert.rejects(announce(), /does not serve/);
    assert.deepEqual(await api.contents(), []);
    const { stdout } = await runSwarmkeeper(['admission', 'show', '--tracker', `127.0.0.1:${tracker.clientPort}`]);
    assert.match(stdout, new RegExp(`^(# .*\n)+${sha1}  film\\.mkv\n$`));
    assert.equal((await admission(tracker, 'unblock', sha1)).code, 0);
    await announce();
  }
  assert.equal((await admission(tracker, 'remove', sha1)).events[0].removed, 1);
  assert.match((await admission(tracker, 'unblock', sha1)).stderr, /still refused, because the allow-list lacks it/);
  assert.match((await admission(tracker, 'block', 'film.mkv')).stderr, /is no info hash/);
});
