import assert from 'node:assert/strict';
import type { RequestListener, ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { MAX_WEB_SEEDS } from '../../../bittorrent/bep19.ts';
import type { LinkUrls } from '../../../bittorrent/magnet.ts';
import { Scope } from '../../../runtime/scope.ts';
import { TestClock } from '../../../runtime/testing/test-clock.ts';
import { stallReason } from '../../content/stall-reason.ts';
import { assertFiles, opened, peer, reached, seeder } from '../../content/testing/test-managers.ts';
import { InProcessMachine } from '../../store/testing/in-process-machine.ts';
import { testContent } from '../../store/testing/test-content.ts';
import { until } from '../testing/test-download.ts';
import { MAX_TORRENT_BYTES } from './fetch-torrent.ts';
import { refusingUrl, sendRange, serve, UNKNOWN_HOST_URL, withWebSeeds } from './testing/test-web-seed.ts';
import { SILENCE_MS } from './web-error.ts';
import { FIRST_REST_MS } from './web-seed.ts';

const content = testContent(
  [
    { path: ['a'], length: 70_000 },
    { path: ['b'], length: 30_000 },
  ],
  { pieceLength: 16_384 },
);
const { infoHash } = content.info;
const other = testContent([{ path: [], length: 5 }], { pieceLength: 16_384 });

const sending = async (t: TestContext, bytes: Uint8Array) =>
  (await serve(t, (_request, response) => response.end(bytes))).url;
const webSeed = async (t: TestContext) =>
  (await serve(t, (request, response) => sendRange(content, request, response))).url;

/** Adds a magnet link to a peer whose clock stands still. */
async function add(t: TestContext, urls: LinkUrls) {
  const clock = new TestClock();
  const { manager, folder } = await peer(t, { scope: Scope.root({ clock, machine: new InProcessMachine() }) });
  const added = await manager.enter({ infoHash, folder, ...urls }, {});
  const finished = async () => {
    await reached(await opened(added), 'seeding');
    assertFiles(folder, content);
  };
  const problem = async () => {
    await until('a problem', () => added.webProblems.length > 0);
    return added.webProblems[0].message;
  };
  return { added, clock, finished, problem };
}

describe('A magnet link with xs=', () => {
  it('downloads from its ws=, although other URLs hang or are wrong', async (t) => {
    const silent = await serve(t, () => {});
    const torrentUrls = [silent.url, await sending(t, other.metainfo), await sending(t, content.metainfo)];
    await (await add(t, { torrentUrls, webSeeds: [await webSeed(t)] })).finished();
  });

  it('downloads from the web seeds of a torrent that comes compressed and through a redirect', async (t) => {
    const { metainfo } = withWebSeeds(content, await webSeed(t));
    const { url } = await serve(t, (request, response) => {
      if (request.url === '/') response.writeHead(302, { location: '/x.torrent' }).end();
      else response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync(metainfo));
    });
    await (await add(t, { torrentUrls: [url] })).finished();
  });

  const answers: Record<string, readonly [RequestListener, RegExp]> = {
    'is missing': [(_, response) => response.writeHead(404).end(), /HTTP status 404/],
    'is another torrent': [(_, response) => response.end(other.metainfo), /another torrent, with the info hash/],
    'is a web page': [(_, response) => response.end('<html>'), /not a usable torrent/],
    'is too long': [(_, response) => response.write(new Uint8Array(MAX_TORRENT_BYTES + 1)), /more than 16777216 bytes/],
    'is too long once unpacked': [
      (_, response) =>
        response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync(new Uint8Array(MAX_TORRENT_BYTES + 1))),
      /cannot be decompressed/,
    ],
    'redirects in a circle': [(_, response) => response.writeHead(302, { location: '/' }).end(), /redirects more than/],
  };
  for (const [what, [answer, message]] of Object.entries(answers)) {
    it(`reports a file that ${what}, and takes the metadata from a peer`, async (t) => {
      const { added, problem, finished } = await add(t, { torrentUrls: [(await serve(t, answer)).url] });
      assert.match(await problem(), message);
      assert.match(stallReason(added).message, message);
      added.addPeers([(await seeder(t, content)).manager.address!]);
      await finished();
    });
  }

  it('reports a server that refuses connections or has an unknown name, and does not count on it', async (t) => {
    for (const url of [await refusingUrl(t), UNKNOWN_HOST_URL]) {
      const { added, problem } = await add(t, { torrentUrls: [url] });
      assert.match(await problem(), /cannot be reached/);
      assert.equal(added.knownPeers, 0);
    }
  });

  it('sends no query to a server on this machine, and does not show it', async (t) => {
    const { url, asked } = await serve(t, (_request, response) => response.end(content.metainfo));
    const { problem } = await add(t, { torrentUrls: [`${url}?key=secret`] });
    assert.match(await problem(), /is not used: 127.0.0.1 is on this machine/);
    assert.doesNotMatch(await problem(), /secret/);
    assert.deepEqual(asked, []);
  });

  it('asks a busy server again', async (t) => {
    const { url, asked } = await serve(t, (_request, response) => {
      if (asked.length === 1) response.writeHead(503).end();
      else response.end(content.metainfo);
    });
    const { added, clock, problem, finished } = await add(t, { torrentUrls: [url], webSeeds: [await webSeed(t)] });
    assert.match(await problem(), /503/);
    await clock.advance(FIRST_REST_MS);
    await finished();
    assert.deepEqual(added.webProblems, []);
  });

  it('reports a silent server', async (t) => {
    const { url, asked } = await serve(t, () => {});
    const { clock, problem } = await add(t, { torrentUrls: [url] });
    await until('it was asked', () => asked.length > 0);
    await clock.advance(SILENCE_MS);
    assert.match(await problem(), /sent nothing for 30 seconds/);
  });

  it('ends the request at a pause, and when a peer was faster', async (t) => {
    const held: ServerResponse[] = [];
    const { url } = await serve(t, (_request, response) => held.push(response));
    const { added, finished } = await add(t, { torrentUrls: [url] });
    await until('it was asked', () => held.length === 1);
    added.pause();
    await until('the connection is closed', () => held[0].destroyed);
    await added.resume();
    await until('it was asked again', () => held.length === 2);
    added.addPeers([(await seeder(t, content)).manager.address!]);
    await finished();
    await until('the connection is closed', () => held[1].destroyed);
    assert.deepEqual(added.webProblems, []);
  });

  it('reports a torrent with more web seeds than the limit', async (t) => {
    const url = await webSeed(t);
    const { metainfo } = withWebSeeds(content, ...Array.from({ length: MAX_WEB_SEEDS + 1 }, (_, i) => `${url}${i}/`));
    const { problem } = await add(t, { torrentUrls: [await sending(t, metainfo)] });
    assert.match(await problem(), /only the first 5000 are used/);
  });
});
