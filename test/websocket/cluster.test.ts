import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { MAX_CONNECTIONS } from '../../src/api/tracker/handed-connections.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceOf, answerOf, idOf } from '../../src/tracker/front-ends/websocket/testing/test-browsers.ts';
import { TestSocket } from '../../src/tracker/front-ends/websocket/testing/test-socket.ts';
import { MAX_SOCKETS } from '../../src/tracker/front-ends/websocket/websocket-limits.ts';
import { startHaproxy, startNginx } from '../clients/reverse-proxies.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { freePorts } from '../harness/free-ports.ts';
import { announceQuery, readAnnounceReply } from '../harness/http-tracker.ts';
import { missingPrograms } from '../harness/programs.ts';
import { exchange } from '../harness/raw-connection.ts';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { type SwarmkeeperInstance, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { UdpClient } from '../harness/udp-client.ts';

const SITE = 'https://films.example';
const SOCKETS_PER_SOURCE = 100;

const urlOf = ({ clientPort }: SwarmkeeperInstance, scheme = 'ws') => `${scheme}://127.0.0.1:${clientPort}/announce`;

/** Lets two clients join a new content, and passes an offer and its answer between them. */
async function meet(content: string, seeder: TestSocket, leecher: TestSocket): Promise<void> {
  const info_hash = idOf(content);
  await seeder.ask(announceOf('seeder', 0, { info_hash, left: 0 }));
  await leecher.waitForPeers(1, info_hash);
  const { complete, incomplete } = await leecher.ask(announceOf('leecher', 1, { info_hash }));
  assert.deepEqual([complete, incomplete], [1, 1]);
  seeder.send(answerOf('seeder', await seeder.next('offer')));
  assert.equal((await leecher.next('answer')).peer_id, idOf('seeder'));
}

describe('WebSockets at a cluster', () => {
  const cleanup = new AsyncDisposableStack();
  const certificate = newCertificate();
  const trusting = { ca: certificate.cert, origin: SITE };
  let cluster: TestCluster;
  let folder: string;
  let files: ReturnType<typeof writeCertificate>;
  before(async () => {
    folder = cleanup.use(await temporaryFolder()).path;
    files = writeCertificate(folder, certificate);
    const args = [
      ...['--tls-cert', files.certFile, '--tls-key', files.keyFile, '--trusted-proxy', '127.0.0.1'],
      ...['--websocket-origin', 'https://FILMS.example:443/', '--address-sockets', String(SOCKETS_PER_SOURCE)],
    ];
    cluster = cleanup.use(await startCluster({ args }));
  });
  after(() => cleanup.disposeAsync());

  test('clients meet with and without TLS, and stay apart from ordinary peers', async () => {
    const [one, two] = cluster.instances;
    using seeder = await TestSocket.open(urlOf(one, 'wss'), trusting);
    using leecher = await TestSocket.open(`ws://127.0.0.1:${two.clientPort}`);
    const infoHash = Buffer.from(idOf('apart'), 'latin1');
    await using udp = await UdpClient.open('127.0.0.1', one.clientPort);
    await udp.announce({ infoHash, left: 1n });
    await meet('apart', seeder, leecher);
    const { seeders, leechers, peers } = await udp.announce({ infoHash, left: 1n });
    assert.deepEqual([seeders, leechers, peers], [0, 1, []]);
    const api = new TrackerApi(one);
    const metrics = ['websockets', 'websocket_peers', 'websocket_offers_total'].map((name) => api.metric(name));
    assert.deepEqual(await Promise.all(metrics), [1, 1, 1]);
  });

  test('other sites and other paths get no WebSocket, and other upgrades remain HTTP requests', async () => {
    const [one] = cluster.instances;
    await assert.rejects(TestSocket.open(urlOf(one), { origin: 'https://other.example' }), /403/);
    await assert.rejects(TestSocket.open(`ws://127.0.0.1:${one.clientPort}/api/v1/events`, { origin: SITE }), /403/);
    const target = `/announce?${announceQuery(new Uint8Array(20), 6881)}`;
    const headers = 'Host: localhost\r\nConnection: Upgrade, close\r\nUpgrade: h2c';
    readAnnounceReply(await exchange(one.clientPort, `GET ${target} HTTP/1.1\r\n${headers}\r\n\r\n`), 4);
  });

  test('the admission lists apply as soon as a change is acknowledged', async () => {
    const [slave] = await cluster.slaves();
    const api = new TrackerApi(slave);
    const info_hash = idOf('listed');
    using client = await TestSocket.open(urlOf(slave));
    const failure = async () => (await client.ask(announceOf('a', 0, { info_hash })))['failure reason'];
    assert.equal(await failure(), undefined);
    await api.setAdmissionMode('allow');
    assert.equal(await failure(), 'this tracker does not serve that content');
    await api.addToList('allow', Buffer.from(info_hash, 'latin1'));
    assert.equal(await failure(), undefined);
    await api.setAdmissionMode('open');
  });

  test('clients meet through the proxies of the manual, and the limits count their own addresses', {
    skip: missingPrograms('nginx', 'haproxy'),
  }, async () => {
    const [one, two] = cluster.instances;
    const ports = freePorts(3);
    const both = join(folder, 'both.pem');
    writeFileSync(both, `${certificate.cert}${certificate.key}`);
    const upstream = { '127.0.0.1:6969': `127.0.0.1:${one.clientPort}` };
    await using _nginx = await startNginx(folder, ports[0], {
      ...upstream,
      'listen 443': `listen 127.0.0.1:${ports[0]}`,
      '/etc/letsencrypt/live/tracker.example.org/fullchain.pem': files.certFile,
      '/etc/letsencrypt/live/tracker.example.org/privkey.pem': files.keyFile,
    });
    await using _haproxy = await startHaproxy(folder, ports[2], {
      ...upstream,
      'bind :443': `bind 127.0.0.1:${ports[1]}`,
      'bind :6443': `bind 127.0.0.1:${ports[2]}`,
      '/etc/haproxy/tracker.pem': both,
    });
    using open = new DisposableStack();
    const seeder = open.use(await TestSocket.open(urlOf(two)));
    for (let i = 0; i < SOCKETS_PER_SOURCE; i++)
      open.use(await TestSocket.open(urlOf(one), { localAddress: '127.0.0.2' }));
    for (const port of ports) {
      const through = (localAddress: string) =>
        TestSocket.open(`wss://127.0.0.1:${port}/announce`, { ...trusting, localAddress });
      await meet(String(port), seeder, open.use(await through('127.0.0.3')));
      await assert.rejects(through('127.0.0.2'), /429/);
    }
  });

  test('thousands of WebSockets take no places from the API', {
    skip: MAX_SOCKETS < MAX_CONNECTIONS + 2 * SOCKETS_PER_SOURCE && 'needs a higher limit on open files',
  }, async () => {
    const { 2: three } = cluster.instances;
    using open = new DisposableStack();
    let count = 0;
    for (let source = 1; count <= MAX_CONNECTIONS; source++, count += SOCKETS_PER_SOURCE) {
      const opening = Array.from({ length: SOCKETS_PER_SOURCE }, () =>
        TestSocket.open(urlOf(three), { localAddress: `127.0.1.${source}` }),
      );
      for (const socket of await Promise.all(opening)) open.use(socket);
    }
    assert.equal(await new TrackerApi(three).metric('websockets'), count);
  });

  test('a new master closes no socket, a dead instance loses its peers, and a stopping one says goodbye', async () => {
    const master = await cluster.master();
    const [one, two] = await cluster.slaves();
    using lost = await TestSocket.open(urlOf(master));
    using seeder = await TestSocket.open(urlOf(one));
    using leecher = await TestSocket.open(urlOf(two));
    await meet('before', lost, leecher);
    await master.stop('SIGKILL');
    await meet('meanwhile', seeder, leecher);
    await leecher.waitForPeers(1, idOf('before'));
    const again = await cluster.restart(cluster.instances.indexOf(master));
    using returned = await TestSocket.open(urlOf(again));
    await returned.waitForPeers(2, idOf('meanwhile'));
    await meet('after', returned, leecher);
    assert.equal((await one.stop()).code, 0);
    assert.equal(await waitFor('the end of the socket', () => seeder.closeCode), 1001);
  });
});

test('a private tracker refuses announces and scrapes by WebSocket', async () => {
  await using instance = await startSwarmkeeper({ args: ['--private'] });
  using client = await TestSocket.open(urlOf(instance));
  for (const message of [announceOf('a', 1), { action: 'scrape', info_hash: idOf('film') }]) {
    assert.equal((await client.ask(message))['failure reason'], 'this tracker is private and does not serve browsers');
  }
});
