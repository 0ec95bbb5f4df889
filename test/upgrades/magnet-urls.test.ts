import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { assertFiles } from '../../src/peer/content/testing/test-managers.ts';
import { testContent } from '../../src/peer/store/testing/test-content.ts';
import { sendRange, serve } from '../../src/peer/swarm/web/testing/test-web-seed.ts';
import { mixedPeers } from './mixed-peers.ts';
import { releaseOf } from './releases.ts';

test('a peer of 0.7.0 keeps the xs= and ws= of a link that waits for its metadata', async (t) => {
  await using peers = await mixedPeers(t, releaseOf('0.7.0'));
  const content = testContent([{ path: [], length: 50_000 }], { pieceLength: 16_384 });
  const sha1 = formatInfoHash(content.info.infoHash);
  let isUp = false;
  const { url } = await serve(t, (request, response) => {
    if (!isUp) response.writeHead(503).end();
    else if (request.url === '/x.torrent') response.end(content.metainfo);
    else sendRange(content, request, response);
  });
  const run = async (...args: string[]) => assert.equal((await peers.control('new', ...args).ended()).code, 0);

  const first = await peers.peer('new');
  const link = `magnet:?xt=urn:btih:${sha1}&xs=${url}x.torrent&ws=${url}`;
  await run('get', link, '-o', peers.stage.path('got'), '--background');
  await first[Symbol.asyncDispose]();

  symlinkSync(peers.stage.path('new'), peers.stage.path('old'));
  const old = await peers.peer('old');
  // Each of these rewrites the job.
  await run('pause', sha1);
  await run('resume', sha1);
  await old[Symbol.asyncDispose]();

  isUp = true;
  await (await peers.peer('new')).printed('the download', ({ event }) => event === 'arrived');
  assertFiles(peers.stage.path('got'), content);
});
