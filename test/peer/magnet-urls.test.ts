import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { formatMagnet, type LinkUrls } from '../../src/bittorrent/magnet.ts';
import { encodeMetainfo } from '../../src/bittorrent/metainfo-create.ts';
import { assertFiles } from '../../src/peer/content/testing/test-managers.ts';
import { testContent } from '../../src/peer/store/testing/test-content.ts';
import { sendRange, serve } from '../../src/peer/swarm/web/testing/test-web-seed.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { isRunning } from '../harness/processes.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

const content = testContent(
  [
    { path: ['a'], length: 200_000 },
    { path: ['b'], length: 30_000 },
  ],
  { pieceLength: 16_384 },
);
const linkWith = (urls: LinkUrls) =>
  formatMagnet({ infoHash: content.info.infoHash, trackers: [], peers: [], ...urls });

/** Serves the torrent and the files. It leaves the requests for the kinds in `held` unanswered. */
async function site(t: TestContext, held = new Set<'torrent' | 'files'>()) {
  const { url, asked } = await serve(t, (request, response) => {
    const kind = request.url === '/x.torrent' ? 'torrent' : 'files';
    if (held.has(kind)) return;
    if (request.url?.startsWith('/gone')) response.writeHead(404).end();
    else if (kind === 'torrent') response.end(content.metainfo);
    else sendRange(content, request, response);
  });
  return { url, asked, link: linkWith({ torrentUrls: [`${url}x.torrent`], webSeeds: [url] }) };
}

test('`get` needs only xs= and ws=, names a dead xs=, and takes a new ws= for an unfinished download', async (t) => {
  const stage = await Stage.open(t);
  const { url } = await site(t);
  const link = linkWith({ torrentUrls: [`${url}gone`], webSeeds: [url] });
  const hopeless = await stage.run('get', link, '-o', stage.path('got'), '--no-seed').ended();
  assert.equal(hopeless.code, 1);
  assert.match(hopeless.stderr, /the link's torrent file http:\S+\/gone is not used: .* 404/);

  const firstLink = linkWith({ torrentUrls: [`${url}x.torrent`], webSeeds: [`${url}gone/`] });
  const first = stage.run('get', firstLink, '-o', stage.path('got'));
  await first.until('the web seed fails', () => first.jsonLines.find(({ event }) => event === 'web-seed'));
  await first[Symbol.asyncDispose]();
  await stage.get(linkWith({ webSeeds: [url] }), 'got');
  assertFiles(stage.path('got'), content);
});

test('ws= supplies the files when a peer has supplied only the metadata', async (t) => {
  const stage = await Stage.open(t);
  const { url, asked } = await site(t);
  const lacking = encodeMetainfo(content.info.infoBytes, { webSeeds: [`${url}gone/`] });
  writeFileSync(stage.path('x.torrent'), lacking);
  const other = stage.run('get', stage.path('x.torrent'), '-o', stage.path('empty'));
  await other.until('it has the torrent', () => asked.length > 0);
  await stage.get(linkWith({ webSeeds: [url] }), 'got', '--data', stage.path('mine'));
  assertFiles(stage.path('got'), content);
});

test('`get` announces to the trackers of the torrent that xs= supplies', async (t) => {
  const stage = await Stage.open(t);
  const tracker = await serve(t, (_request, response) => response.end('d8:intervali60e5:peers0:e'));
  const metainfo = encodeMetainfo(content.info.infoBytes, { trackers: [[`${tracker.url}announce`]] });
  const { url } = await serve(t, (_request, response) => response.end(metainfo));
  const get = stage.run('get', linkWith({ torrentUrls: [url] }), '-o', stage.path('got'));
  await get.until('the announce', () => tracker.asked.some((path) => path.startsWith('/announce?')));
});

for (const options of [[], ['--update']]) {
  test(`\`${['get --background', ...options].join(' ')}\` keeps xs= and ws= through crashes before and after the metadata`, async (t) => {
    const started: number[] = [];
    const kill = async () => {
      for (const pid of started.filter(isRunning)) process.kill(pid, 'SIGKILL');
      await waitFor('the end of the peer', () => !started.some(isRunning));
    };
    // Before the hook of the stage, which deletes the peer's folder.
    t.after(kill);
    const stage = await Stage.open(t);
    const background = async (...args: string[]) => {
      const env = { ...process.env, SWARMKEEPER_API_PORT: '0' };
      const ended = await runSwarmkeeper([...args, '--background', '--data', stage.path('mine'), ...stage.args], {
        env,
      });
      const lines = ended.stdout.split('\n').filter(Boolean);
      for (const { event, pid } of lines.map((line) => JSON.parse(line)))
        if (event === 'peer-started') started.push(pid);
      assert.equal(ended.code, 0, ended.stdout + ended.stderr);
    };
    const held = new Set(['torrent', 'files'] as const);
    const { link, asked } = await site(t, held);
    await background('get', link, '-o', stage.path('got'), ...options);
    await waitFor('the request for the torrent', () => asked.length > 0);
    await kill();

    held.delete('torrent');
    await background('peer');
    await waitFor('a request for a file', () => asked.some((path) => path.startsWith('/content/')));
    await kill();

    held.add('torrent').delete('files');
    await background('peer');
    await waitFor('the download', () => readFileSync(stage.path('mine/peer/peer.log'), 'utf8').includes('"arrived"'));
    assertFiles(stage.path('got'), content);
  });
}
