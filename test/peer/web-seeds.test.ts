import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { encode } from '../../src/bittorrent/bencode.ts';
import { encodeMetainfo } from '../../src/bittorrent/metainfo-create.ts';
import { assertFiles, KIB, reached, writeFiles } from '../../src/peer/content/testing/test-managers.ts';
import { TEST_CERTIFICATE, TEST_KEY } from '../../src/peer/discovery/trackers/testing/test-certificate.ts';
import { type TestContent, testContent } from '../../src/peer/store/testing/test-content.ts';
import { scene } from '../../src/peer/swarm/testing/test-download.ts';
import { problemsIn, withWebSeeds } from '../../src/peer/swarm/web/testing/test-web-seed.ts';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startNginxWith } from '../clients/reverse-proxies.ts';
import { freePorts } from '../harness/free-ports.ts';
import { missingPrograms } from '../harness/programs.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { doneOf, SLOWLY, Stage } from './stage.ts';

const MIB = 1024 * KIB;
const pieceLength = 32 * KIB;
const single = testContent([{ path: [], length: 6 * MIB + 5 }], { pieceLength });
const FILES = [
  { path: ['a b', '100% #1.txt'], length: 70_000 },
  { path: ['empty'], length: 0 },
  { path: ['grüße+&;=.bin'], length: 1_200_000 },
  ...Array.from({ length: 40 }, (_, i) => ({ path: ['small', `${i}`], length: 1 + 700 * i })),
];
const folder = testContent(FILES, { pieceLength });
const padded = testContent(FILES, { pieceLength, padFiles: true });

/**
 * Starts nginx with the files of a content: below `/`, without ranges below `/whole/`, and behind a redirect below
 * `/moved/`.
 */
async function nginx(t: TestContext, content: TestContent) {
  const home = temporaryFolder();
  const root = join(home, 'www');
  mkdirSync(root);
  writeFiles(root, content);
  writeFileSync(join(home, 'pem'), `${TEST_CERTIFICATE}\n${TEST_KEY}\n`);
  const [port, securePort] = freePorts(2);
  const site = `
    log_format short '$status $connection $request_uri';
    access_log ${home}/log short;
    server {
      listen 127.0.0.1:${port};
      listen 127.0.0.1:${securePort} ssl;
      ssl_certificate ${home}/pem;
      ssl_certificate_key ${home}/pem;
      root ${root};
      location /whole/ { alias ${root}/; max_ranges 0; }
      location /moved/ { if ($request_uri ~ ^/moved(.*)) { return 302 http://localhost:${port}$1; } }
    }`;
  const process = await startNginxWith(home, port, site);
  t.after(() => process[Symbol.asyncDispose]());
  return {
    root,
    certificate: join(home, 'pem'),
    url: `http://127.0.0.1:${port}/`,
    secureUrl: `https://localhost:${securePort}/`,
    /** Returns the status, the connection and the path of each request that is over. */
    log: () =>
      readFileSync(join(home, 'log'), 'utf8')
        .split('\n')
        .filter(Boolean)
        .map((line) => line.split(' ')),
  };
}

async function fetchAll(t: TestContext, content: TestContent, url: string) {
  const { download, folder, events } = await scene(t, withWebSeeds(content, url));
  await reached(download, 'seeding');
  assertFiles(folder, content);
  assert.deepEqual(problemsIn(events), []);
  assert.equal(download.connections.sources.size, 0);
  return download.connections.webSeeds!.statuses()[0];
}

describe('with nginx as the only source', { skip: missingPrograms('nginx') }, () => {
  test('a file arrives in a few long ranges over a few connections, whether the URL names it or its folder', async (t) => {
    const { url, log } = await nginx(t, single);
    assert.equal((await fetchAll(t, single, url)).downloaded, single.info.size);
    assert.ok(log().length <= 13 && log().every(([status]) => status === '206'), String(log()));
    assert.ok(new Set(log().map(([, connection]) => connection)).size <= 4, String(log()));
    await fetchAll(t, single, `${url}content`);
  });

  test('a folder arrives with names that need escaping, and nobody asks for its pad files', async (t) => {
    const { url, log } = await nginx(t, folder);
    await fetchAll(t, folder, url);
    await fetchAll(t, padded, `${url}moved`);
    assert.deepEqual(new Set(log().map(([status]) => status)), new Set(['206', '302']));
  });

  test('a file whose name was repaired is asked for by its name in the torrent', async (t) => {
    const { url, root } = await nginx(t, single);
    const name = Buffer.from('caf\xe9', 'latin1');
    writeFileSync(Buffer.concat([Buffer.from(`${root}/`), name]), single.bytes);
    const info = encode({
      name,
      length: single.info.size,
      'piece length': pieceLength,
      pieces: single.info.pieceHashes,
    });
    const { download } = await scene(t, { ...single, metainfo: encodeMetainfo(info, { webSeeds: [url] }) });
    await reached(download, 'seeding');
  });

  test('a server that ignores ranges sends each file once', async (t) => {
    for (const content of [single, folder]) {
      const { url } = await nginx(t, content);
      const { downloaded } = await fetchAll(t, content, `${url}whole/`);
      // Several connections may begin a long file before a reply shows that there are no ranges.
      assert.ok(downloaded <= (content === single ? 1 : 3) * content.info.size, `${downloaded} bytes`);
    }
  });

  test('the target of a redirect is remembered for the next ranges', async (t) => {
    const { url, log } = await nginx(t, single);
    await fetchAll(t, single, `${url}moved/`);
    assert.ok(log().filter(([status]) => status === '302').length <= 4, String(log()));
  });

  test('files that are missing, longer or edited are named, all others arrive, and a repaired server sends the rest', async (t) => {
    const names = ['good', 'missing', 'longer', 'fine', 'edited', 'last'];
    const content = testContent(
      names.map((name) => ({ path: [name], length: 300_000 })),
      { pieceLength, padFiles: true },
    );
    const { url, root } = await nginx(t, content);
    rmSync(join(root, 'content/missing'));
    writeFileSync(join(root, 'content/longer'), new Uint8Array(300_001));
    writeFileSync(join(root, 'content/edited'), new Uint8Array(300_000));
    const { download, events, folder } = await scene(t, withWebSeeds(content, url));
    await waitFor('the intact files', () => download.have.count === content.info.pieceCount / 2);
    await waitFor('the server to be left alone', () => download.connections.sources.size === 0);
    const told = problemsIn(events).flatMap(({ files }) => files);
    assert.deepEqual(told.sort(), ['content/edited', 'content/longer', 'content/missing']);
    writeFiles(root, content);
    download.content.pause();
    await download.content.resume();
    await reached(download, 'seeding');
    assertFiles(folder, content);
  });

  test('the download rate holds a web seed back, a pause ends it, and the next run fetches only the rest', async (t) => {
    const { url } = await nginx(t, single);
    const content = withWebSeeds(single, url);
    const first = await scene(t, content, { downloadRate: 300_000 });
    const { connections } = first.download;
    await waitFor('some pieces', () => first.download.have.count >= 4);
    first.manager.setRates({ download: 0 });
    const received = () => connections.webSeeds!.statuses()[0].downloaded;
    const before = received();
    // Many turns of the event loop, in which nginx could send everything.
    for (let i = 0; i < 20; i++) await (await fetch(`${url}content`, { method: 'HEAD' })).arrayBuffer();
    assert.ok(received() - before <= MIB, `${received() - before} bytes passed`);
    assert.ok(received() < single.info.size);
    first.download.content.pause();
    assert.equal(connections.sources.size, 0);
    const left = single.info.size - first.download.bytesDone;
    await first.manager.close();
    const second = await scene(t, content, { folder: first.folder });
    await second.finished();
    assert.ok(second.download.connections.downMeter.total <= left);
  });

  test('`get` takes the URL of a torrent over HTTPS, needs no tracker, and names a mirror that lacks the file', async (t) => {
    const { url, secureUrl, root, certificate } = await nginx(t, single);
    writeFileSync(join(root, 'x.torrent'), withWebSeeds(single, `${url}old/`, secureUrl).metainfo);
    const stage = await Stage.open(t);
    const get = (from: string, trusts: boolean) => {
      const args = ['get', from, ...stage.args, '--data', stage.path('data'), '-o', stage.path('got'), '--no-seed'];
      return runSwarmkeeper([...args, '--download-rate', '3072'], {
        env: { ...process.env, ...(trusts && { NODE_EXTRA_CA_CERTS: certificate }) },
      });
    };
    assert.match((await get(`${secureUrl}x.torrent`, false)).stdout, /CANNOT_FETCH.*does not trust/);
    assert.match((await get(`${secureUrl}moved/x.torrent`, true)).stdout, /CANNOT_FETCH.*from HTTPS to HTTP/);
    const ended = await get(`${secureUrl}x.torrent`, true);
    assert.equal(doneOf(ended).bytes, single.info.size);
    assertFiles(stage.path('got'), single);
    assert.match(ended.stderr, /content: the web seed http:\S+\/old\/ cannot send content: .* 404/);
    assert.match(ended.stdout, /"event":"web-seed".*"files":\["content"\]/);
  });
});

describe('with nginx and a neighbour', { skip: missingPrograms('nginx') }, () => {
  test('`get` spares the web seed while the neighbour fills its rate, and returns to it when the neighbour dies', async (t) => {
    const content = testContent([{ path: [], length: 12 * MIB }], { pieceLength });
    const { url, root } = await nginx(t, content);
    const stage = await Stage.open(t);
    const torrent = stage.path('x.torrent');
    writeFileSync(torrent, withWebSeeds(content, url).metainfo);
    const neighbour = stage.run('get', torrent, '-o', root);
    await neighbour.until('it is complete', () => neighbour.jsonLines.find(({ event }) => event === 'done'));
    const get = stage.run('get', torrent, '-o', stage.path('got'), '--no-seed', ...SLOWLY);
    await get.until('only the neighbour sends', () =>
      get.jsonLines.find(({ event, peers, bytes, webSeeds }) => event === 'progress' && peers && bytes && !webSeeds),
    );
    await neighbour[Symbol.asyncDispose]();
    doneOf(await get.ended());
    assertFiles(stage.path('got'), content);
  });
});
