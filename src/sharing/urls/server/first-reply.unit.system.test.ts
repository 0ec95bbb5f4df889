import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { MAX_METAINFO_BYTES } from '../../../bittorrent/metainfo.ts';
import { testContent } from '../../../peer/store/testing/test-content.ts';
import { serve } from '../../../peer/swarm/web/testing/test-web-seed.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { UrlUser } from '../testing/url-user.ts';
import { UrlProgress } from '../url-progress.ts';
import { realWeb } from '../web.ts';
import { ConnectionSlots } from './connection-slots.ts';
import { askForFile } from './first-reply.ts';
import { FIRST_BYTE_MS, ServerSession } from './server-session.ts';

const content = testContent([{ path: [], length: 1_000 }], { pieceLength: 16_384 });

/** Asks for a file, with a clock that only the test moves. */
function ask(t: TestContext, url: string, retryOptions = {}) {
  const { scope, clock } = testScope(t);
  const waits: string[] = [];
  const parts = { web: realWeb({}), slots: new ConnectionSlots(), progress: new UrlProgress(clock) };
  const options = { ...parts, ...retryOptions, onRetry: (message) => waits.push(message) };
  const start = () => askForFile(new ServerSession({ url, headers: {}, isConfined: false }, options), scope);
  return { clock, waits, start };
}

test('fetches a torrent with any query, through redirects, compressed or not', async (t) => {
  const { url } = await serve(t, (request, response) => {
    if (request.url === '/get?id=1') response.writeHead(302, { location: '/plain' }).end();
    else if (request.url === '/plain') response.end(content.metainfo);
    else response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync(content.metainfo));
  });
  const { peer } = await UrlUser.open(t);
  for (const options of [{}, { update: true }, { follow: true }]) {
    for (const path of ['get?id=1', 'packed']) {
      const { sha1 } = await peer.get(url + path, { ...options, paused: true });
      assert.equal(sha1, Buffer.from(content.info.infoHash).toString('hex'));
      await peer.remove(sha1);
    }
  }
});

test('says why a URL gives no torrent, without repeating its query', async (t) => {
  const { url, server } = await serve(t, (request, response) => {
    const name = request.url?.slice(1).replace(/\?.*/, '');
    if (name?.startsWith('page')) response.end('<html>');
    else if (name === 'loop') response.writeHead(301, { location: '/loop' }).end();
    else if (name === 'file') response.writeHead(301, { location: 'file:///x.torrent' }).end();
    else if (name === 'huge.torrent') response.writeHead(200, { 'content-length': MAX_METAINFO_BYTES + 1 }).write('d');
    else if (name === 'cut') response.writeHead(200, { 'content-length': 9 }).write('d', () => response.destroy());
    else response.writeHead(404).end();
  });
  const { peer } = await UrlUser.open(t);
  const fails = (name: string, code: string, why: RegExp) =>
    assert.rejects(peer.get(`${url}${name}?key=secret`), (error: Error & { code: string }) => {
      assert.equal(error.code, code);
      assert.match(error.message, why);
      return error.message.includes(url + name) && !error.message.includes('secret');
    });
  await fails('page', 'NOT_A_TORRENT', /not a usable torrent file/);
  await fails('page.torrent', 'NOT_A_TORRENT', /not a usable torrent file/);
  await fails('page.bin', 'NOT_A_TORRENT', /perhaps to log in/);
  await fails('loop', 'CANNOT_FETCH', /redirects more than/);
  await fails('file', 'CANNOT_FETCH', /not HTTP or HTTPS/);
  await fails('huge.torrent', 'CANNOT_FETCH', /too many for a torrent file/);
  await fails('cut', 'CANNOT_FETCH', /broke off/);
  await fails('gone', 'CANNOT_FETCH', /status 404/);
  server.closeAllConnections();
  server.removeAllListeners('connection').on('connection', (socket) => socket.destroy());
  await fails('down', 'CANNOT_FETCH', /dropped the connection/);
  await assert.rejects(peer.get('http://'), { code: 'CANNOT_FETCH', message: /not a valid URL/ });
});

test('closes the connection when the user cancels', async (t) => {
  const { url, server } = await serve(t, () => {});
  const { peer } = await UrlUser.open(t);
  const cancel = new AbortController();
  const failed = assert.rejects(peer.get(url, { signal: cancel.signal }), { name: 'AbortError' });
  const [, response] = await once(server, 'request');
  cancel.abort();
  await Promise.all([failed, once(response, 'close')]);
});

for (const form of ['seconds', 'a date']) {
  test(`leaves a server alone for the time of Retry-After, as ${form}`, async (t) => {
    const { url, asked } = await serve(t, (_request, response) => {
      const wait = form === 'seconds' ? '120' : new Date(120_000).toUTCString();
      if (asked.length === 1) response.writeHead(429, { 'retry-after': wait });
      response.end('file');
    });
    const { clock, waits, start } = ask(t, url);
    clock.epochMs = 0;
    const reply = start();
    await waitFor('the wait', () => waits.length);
    assert.deepEqual(waits, ['it answers with HTTP status 429; asking again in 120 s']);
    await clock.advance(119_999);
    assert.equal(asked.length, 1);
    await clock.advance(1);
    assert.equal((await reply).status, 200);
  });
}

test('does not wait a day for a busy server, nor for ever for a silent one', async (t) => {
  const { url, server } = await serve(t, (request, response) => {
    if (request.url === '/busy') response.writeHead(503, { 'retry-after': '86400' }).end();
  });
  await assert.rejects(ask(t, `${url}busy`).start(), { message: /asks to wait 86400 s; try again then/ });
  const { clock, start } = ask(t, url);
  const failed = assert.rejects(start(), { code: 'CANNOT_FETCH', message: /sent nothing for 300 seconds/ });
  await once(server, 'request');
  await clock.advance(0);
  clock.tick(FIRST_BYTE_MS);
  await failed;
});

test('the timeout also holds for the first request', async (t) => {
  const { url } = await serve(t, (request, response) => request.url === '/busy' && response.writeHead(503).end());
  const { peer } = await UrlUser.open(t);
  const message = `${url}silent made no progress for 1 s: the server is silent`;
  await assert.rejects(peer.get(`${url}silent?key=secret`, { timeoutMs: 1_000 }), { code: 'TIMED_OUT', message });
  await assert.rejects(peer.get(`${url}busy`, { timeoutMs: 5_000 }), { code: 'TIMED_OUT' });
});
