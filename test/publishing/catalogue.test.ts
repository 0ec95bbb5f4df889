import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'node:test';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { trimLog } from '../faults/trim-log.ts';
import { startArtemis } from '../harness/brokers/artemis.ts';
import { EtcdNodes } from '../harness/etcd-nodes.ts';
import { madeUpTorrent } from '../harness/made-up-torrent.ts';
import { missingArtemis, missingPrograms } from '../harness/programs.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { runSwarmkeeper, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { CatalogueApi } from './catalogue-api.ts';
import { downloadLikeAria2 } from './download-like-aria2.ts';

const PASSKEY = 'the-passkey-of-ann-0123456789';

async function assertServes(instance, torrents) {
  for (const { sha1 } of torrents) assert.equal(hash('sha1', (await new CatalogueApi(instance).file(sha1)).info), sha1);
}

const ENGINES = {
  'its own log': { open: async () => ({ args: [] }) },
  'a broker': {
    skip: missingArtemis(),
    async open(stack) {
      const broker = stack.use(await startArtemis());
      return { args: ['--broker', broker.url, '--broker-login-file', broker.loginFile] };
    },
  },
  etcd: {
    skip: missingPrograms('etcd'),
    async open(stack) {
      const etcd = stack.adopt(await EtcdNodes.start(), (nodes) => nodes.close());
      return { args: ['--engine', 'etcd', '--etcd', etcd.urls.join(',')] };
    },
  },
};

for (const name of ['its own log', ...inSoak('a broker'), 'etcd']) {
  const { skip, open } = ENGINES[name];
  test(`a cluster with ${name} keeps its catalogue through a new instance, a new master and a backup`, {
    skip,
  }, async () => {
    await using stack = new AsyncDisposableStack();
    const { args } = await open(stack);
    await using folder = await temporaryFolder();
    await using cluster = await startCluster({ args: [...args, '--keep-log', '1'] });
    const [slave] = await cluster.slaves();
    const api = new CatalogueApi(slave);
    const largest = name === 'its own log' ? 15 << 20 : 2 << 20;
    const torrents = [madeUpTorrent('small'), madeUpTorrent('large', largest)];
    const old = madeUpTorrent('old');
    for (const torrent of [old, ...torrents]) {
      assert.deepEqual((await api.publish(torrent.file)).behind, []);
      await Promise.all(cluster.instances.map((instance) => assertServes(instance, [torrent])));
    }
    await downloadLikeAria2(slave, old.infoHash);
    await api.retire(old.sha1);
    for (const instance of cluster.instances) assert.equal(await new CatalogueApi(instance).file(old.sha1), undefined);

    const master = await cluster.master();
    if (name === 'its own log') await trimLog(new CatalogueApi(master), master.clientPort);
    const added = await cluster.add();
    await new CatalogueApi(added).ready();
    await cluster.agree();
    await assertServes(added, torrents);
    await master.stop();
    await downloadLikeAria2(await cluster.master(), torrents[0].infoHash);

    const file = join(folder.path, 'night.backup');
    const dataDir = join(folder.path, 'restored');
    assert.equal((await runSwarmkeeper(['backup', file, '--tracker', `127.0.0.1:${added.clientPort}`])).code, 0);
    assert.equal((await runSwarmkeeper(['restore', file, '--data', dataDir])).code, 0);
    await using restored = await startSwarmkeeper({ dataDir });
    await assertServes(restored, torrents);
    for (const { sha1 } of [old, torrents[0]]) {
      assert.deepEqual(
        (await new CatalogueApi(restored).days(sha1)).map(({ downloads }) => downloads),
        [1],
      );
    }
  });
}

test('torrents name an instance that is down last, and an instance without a master still hands them out', async () => {
  await using cluster = await startCluster();
  const torrent = madeUpTorrent('film');
  const [first, second, last] = cluster.instances.toSorted((a, b) => a.clientPort - b.clientPort);
  const api = new CatalogueApi(last);
  await api.publish(torrent.file);
  const urlsOf = (...instances) =>
    ['udp', 'http'].flatMap((scheme) =>
      instances.map(({ clientPort }) => `${scheme}://127.0.0.1:${clientPort}/announce`),
    );
  assert.deepEqual((await api.file(torrent.sha1)).trackers, urlsOf(first, second, last));
  await Promise.all([first, second].map((instance) => instance.stop('SIGKILL')));
  const expected = [...urlsOf(last), ...urlsOf(first, second)];
  await waitFor('the new order', async () => (await api.file(torrent.sha1)).trackers.join() === expected.join());
});

test('publishing admits a torrent beside any allow-list, and fixes its name; blocking hides it', async () => {
  await using instance = await startSwarmkeeper();
  const api = new CatalogueApi(instance);
  const torrent = madeUpTorrent('=SUM(A1), "ü".iso');
  const { sha1, infoHash } = torrent;
  const announce = `/announce?info_hash=${sha1.replaceAll(/../g, '%$&')}&peer_id=${'p'.repeat(20)}&port=1&left=1`;
  const isAdmitted = async () => !(await api.request('GET', `${announce}&name=false&size=1`)).body.includes('failure');
  assert.equal(await isAdmitted(), true);
  await api.setAdmissionMode('allow');
  assert.equal(await isAdmitted(), false);
  await api.publish(torrent.file);
  await api.fetch('/api/v1/admission/allow/import?action=replace', { method: 'POST', body: 'ab'.repeat(20) });
  assert.equal(await isAdmitted(), true);
  assert.deepEqual(
    (await api.contents()).map(({ name, size }) => [name, size]),
    [[torrent.name, torrent.size]],
  );

  await waitFor('the warning', async () => (await api.cluster()).catalogue.unseededExamples[0]?.name === torrent.name);
  assert.equal(await api.metric('unseeded_torrents'), 1);
  const status = await runSwarmkeeper(['status', '--tracker', `127.0.0.1:${instance.clientPort}`]);
  assert.match(status.stdout, /a published torrent has no seeder: =SUM/);
  await downloadLikeAria2(instance, infoHash);
  const csv = await (await api.fetch('/api/v1/downloads.csv')).text();
  assert.match(
    csv,
    new RegExp(`^day,sha1,name,downloads\n\\d{4}-\\d\\d-\\d\\d,${sha1},"'=SUM\\(A1\\), ""ü"".iso",1\n$`),
  );

  await api.addToList('deny', infoHash);
  assert.equal(await api.file(sha1), undefined);
  for (const path of ['', 'feed.xml']) assert.doesNotMatch(await (await api.visit(path)).text(), /SUM/);
  assert.equal((await api.upload(torrent.file)).status, 409);
  await api.removeFromList('deny', infoHash);
  await assertServes(instance, [torrent]);
  const { headers } = await fetch(`${instance.url}/torrents/${sha1}.torrent`, { method: 'HEAD' });
  assert.match(Buffer.from(headers.get('content-disposition'), 'latin1').toString(), /_ü_\.iso\.torrent"/);
  await api.retire(sha1);
  assert.equal(await isAdmitted(), false);
  assert.equal((await api.torrent(sha1)).downloads, 1);
});

test("a private tracker asks for a passkey everywhere, and its torrents have that user's announce URL", async () => {
  await using instance = await startSwarmkeeper();
  const api = new CatalogueApi(instance);
  const torrent = madeUpTorrent('secret film');
  const paths = ['', 'feed.xml', 'changes.json', `${torrent.sha1}.torrent`];
  const statusesWith = (query) =>
    Promise.all(
      paths.map(async (path) => {
        const reply = await api.visit(path + query);
        const text = await reply.text();
        assert.equal(text.includes(torrent.sha1) || text.includes('secret film'), reply.ok, path);
        return reply.status;
      }),
    );
  await api.publish(torrent.file);
  assert.deepEqual(await statusesWith(''), [200, 200, 200, 200]);
  const change = async (path, body) => assert.equal((await api.request('POST', `/api/v1/${path}`, body)).status, 204);
  await change('site', { isPrivate: true });
  await change('users', { users: [{ id: 'ann', passkey: PASSKEY }] });
  for (const query of ['', '?passkey=PASSKEY', `?passkey=${PASSKEY}x`])
    assert.deepEqual(await statusesWith(query), [401, 401, 401, 401]);
  const query = `?passkey=${PASSKEY}`;
  assert.deepEqual(await statusesWith(query), [200, 200, 200, 200]);
  const own = `${instance.url}/${PASSKEY}/announce`;
  assert.deepEqual((await api.file(torrent.sha1, query)).trackers, [own]);
  assert.ok((await (await api.visit(query)).text()).includes(`tr=${encodeURIComponent(own)}`));
  assert.ok((await (await api.visit(`feed.xml${query}`)).text()).includes(`${torrent.sha1}.torrent${query}`));
  assert.match((await api.publish(torrent.file)).warnings[0], /lacks the private flag/);

  await change('site/contents', { remove: [torrent.sha1] });
  assert.equal(await api.file(torrent.sha1, query), undefined);
  await change('users', { users: [{ id: 'ann', isEnabled: false }] });
  assert.deepEqual(await statusesWith(query), [401, 401, 401, 401]);
});
