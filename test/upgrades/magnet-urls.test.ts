import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { assertFiles } from '../../src/peer/content/testing/test-managers.ts';
import { testContent } from '../../src/peer/store/testing/test-content.ts';
import { sendRange, serve } from '../../src/peer/swarm/web/testing/test-web-seed.ts';
import { mixedPeers } from './mixed-peers.ts';
import { releaseOf } from './releases.ts';

test('a link that waits for its metadata in a peer of 0.8.0 keeps its xs= and ws=', async (t) => {
  await using peers = await mixedPeers(t, releaseOf('0.8.0'));
  const content = testContent([{ path: [], length: 50_000 }], { pieceLength: 16_384 });
  const sha1 = formatInfoHash(content.info.infoHash);
  let isUp = false;
  const { url } = await serve(t, (request, response) => {
    if (!isUp) response.writeHead(503).end();
    else if (request.url === '/x.torrent') response.end(content.metainfo);
    else sendRange(content, request, response);
  });

  const old = await peers.peer('old');
  const link = `magnet:?xt=urn:btih:${sha1}&xs=${url}x.torrent&ws=${url}`;
  const added = await peers.control('old', 'get', link, '-o', peers.stage.path('got'), '--background').ended();
  assert.equal(added.code, 0, added.stderr);
  await old[Symbol.asyncDispose]();

  peers.upgrade();
  // The first start migrates the link, and the second must find it.
  await (await peers.peer('old'))[Symbol.asyncDispose]();
  isUp = true;
  await (await peers.peer('old')).printed('the download', ({ event }) => event === 'arrived');
  assertFiles(peers.stage.path('got'), content);
});
