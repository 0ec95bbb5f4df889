import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createTcpServer } from 'node:net';
import { after, before, test } from 'node:test';
import type { PeerSnapshot } from '../../src/api/peer/peer-schemas.ts';
import { encode } from '../../src/bittorrent/bencode.ts';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceQuery, httpAnnounce } from '../harness/http-tracker.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { SWARMKEEPER, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { listed, type Seeding, Stage } from './stage.ts';

let cluster: TestCluster;
before(async () => {
  cluster = await startCluster({ instances: 1 });
});
after(() => cluster[Symbol.asyncDispose]());

test('a peer whose terminal closes tells the tracker that it leaves', async (t) => {
  const stage = await Stage.open(t, cluster);
  await stage.write('hung-up', 1000);
  const { process, shared } = await stage.share(stage.path('hung-up'));
  process.kill('SIGHUP');
  assert.equal((await process.ended()).code, 0);
  const api = new TrackerApi(cluster.instances[0]);
  assert.equal((await api.content(parseInfoHash(shared[0].sha1)))?.seeders, 0);
});

test('a peer started with nohup survives its terminal', async (t) => {
  const stage = await Stage.open(t, cluster);
  await stage.write('kept', 1000);
  const args = [SWARMKEEPER, 'share', ...stage.args, '--data', stage.path('data'), stage.path('kept')];
  await using process = new RunningProcess('nohup', args);
  const line = await process.until('it is shared', () => process.jsonLines.find(({ event }) => event === 'seeding'));
  await listed(cluster, [line as unknown as Seeding]);
  process.kill('SIGHUP');
  await stage.get('kept', 'out');
  process.kill('SIGINT');
  assert.equal((await process.ended()).code, 0);
});

test('a seeder connects to a leecher that arrives later and cannot connect itself', async (t) => {
  const stage = await Stage.open(t, cluster);
  await stage.write('wanted', 1000);
  const { shared } = await stage.share(stage.path('wanted'));
  const leecher = createTcpServer();
  await once(leecher.listen(0, '127.0.0.1'), 'listening');
  t.after(() => leecher.close());
  const { port } = leecher.address() as AddressInfo;
  const connected = once(leecher, 'connection');
  await httpAnnounce(cluster.instances[0].clientPort, announceQuery(parseInfoHash(shared[0].sha1), port));
  const [socket] = await connected;
  socket.destroy();
});

test('a peer notices when the tracker is gone, and tells the next one of the same name', async (t) => {
  const network = testNetwork();
  await using first = await startSwarmkeeper({ network });
  const stage = await Stage.open(t, first);
  await stage.write('still here', 1000);
  const { process, shared } = await stage.share(stage.path('still here'));
  await first.stop('SIGKILL');
  await process.until('the outage', () => process.jsonLines.some(({ event }) => event === 'tracker-lost'));
  // It belongs to another cluster, with an empty table.
  await using other = await startSwarmkeeper({ network });
  await process.until('the new tracker', () => process.jsonLines.some(({ event }) => event === 'tracker-found'));
  const infoHash = parseInfoHash(shared[0].sha1);
  await waitFor('it to be listed', async () => (await new TrackerApi(other).content(infoHash))?.seeders === 1);
});

test('the reason why a tracker refuses a download is shown', async (t) => {
  const stage = await Stage.open(t, cluster);
  const server = createServer((_, response) => response.end(encode({ 'failure reason': 'not registered here' })));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const link = `magnet:?xt=urn:btih:${randomBytes(20).toString('hex')}&dn=film&tr=http://127.0.0.1:${port}/announce`;
  const get = stage.run('get', link, '-o', stage.path('out'));
  const line = await get.until('the refusal', () => get.jsonLines.find(({ event }) => event === 'refused'));
  assert.equal(line.message, 'the tracker refused: not registered here');
  await get.until('the warning', () => get.stderr.includes('film: the tracker refused: not registered here'));
});

test('the warning of a tracker is shown by `get`, and by `peer` and its API', async (t) => {
  const stage = await Stage.open(t, cluster);
  const reply = encode({ interval: 1_800, peers: '', 'warning message': 'your ratio is low' });
  const server = createServer((_, response) => response.end(reply));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const sha1 = randomBytes(20).toString('hex');
  const link = `magnet:?xt=urn:btih:${sha1}&dn=film&tr=http://127.0.0.1:${port}/announce`;
  const get = stage.run('get', link, '-o', stage.path('out'));
  const peer = stage.run('peer', '--api-port', '0');
  const { apiPort } = await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
  const url = `http://127.0.0.1:${apiPort}/api/v1/contents`;
  const headers = { 'content-type': 'application/json' };
  const added = await fetch(url, { method: 'POST', headers, body: JSON.stringify({ content: link }) });
  assert.equal(added.status, 201, await added.text());
  for (const each of [get, peer]) {
    const line = await each.until('the warning', () => each.jsonLines.find(({ event }) => event === 'tracker-warning'));
    assert.deepEqual(line, { event: 'tracker-warning', sha1, message: 'your ratio is low' });
    await each.until('its text', () => each.stderr.includes('film: the tracker warns: your ratio is low'));
  }
  const { contents } = (await (await fetch(url)).json()) as PeerSnapshot;
  assert.equal(contents[0].trackerWarning, 'your ratio is low');
});

test('a peer says that the cluster does not list it', async (t) => {
  await using tracker = await startSwarmkeeper({ args: ['--address-peers-per-content', '1'] });
  const stage = await Stage.open(t, tracker);
  await stage.write('popular', 1000);
  const { shared } = await stage.share(stage.path('popular'));
  const get = stage.run('get', shared[0].sha1, '-o', stage.path('out'));
  const line = await get.until('the warning', () => get.jsonLines.find(({ event }) => event === 'tracker-warning'));
  assert.match(String(line.message), /this peer is not listed/);
});
