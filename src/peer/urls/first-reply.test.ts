import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { MAX_METAINFO_BYTES } from '../../../bittorrent/metainfo.ts';
import { testContent } from '../../store/testing/test-content.ts';
import { serve } from './testing/test-web-seed.ts';

const content = testContent([{ path: [], length: 1_000 }], { pieceLength: 16_384 });
/** A URL needs no cluster. */
const find = (url: string, signal?: AbortSignal) =>
  findWanted(url, undefined as never, signal, undefined, Scope.root());

test('fetches a torrent with any query, through redirects, compressed or not', async (t) => {
  const { url } = await serve(t, (request, response) => {
    if (request.url === '/get?id=1') response.writeHead(302, { location: '/plain' }).end();
    else if (request.url === '/plain') response.end(content.metainfo);
    else response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync(content.metainfo));
  });
  for (const path of ['get?id=1', 'packed']) {
    assert.deepEqual(new Uint8Array((await find(url + path)).infoHash), content.info.infoHash);
  }
});

test('says why a URL gives no torrent, without repeating its query', async (t) => {
  const { url, server } = await serve(t, (request, response) => {
    const name = request.url?.slice(1).replace(/\?.*/, '');
    if (name === 'page') response.end('<html>');
    else if (name === 'loop') response.writeHead(301, { location: '/loop' }).end();
    else if (name === 'file') response.writeHead(301, { location: 'file:///x.torrent' }).end();
    else if (name === 'huge') response.writeHead(200, { 'content-length': MAX_METAINFO_BYTES + 1 }).write('d');
    else if (name === 'cut') response.writeHead(200, { 'content-length': 9 }).write('d', () => response.destroy());
    else response.writeHead(404).end();
  });
  const fails = (name: string, code: string, why: RegExp) =>
    assert.rejects(find(`${url}${name}?key=secret`), (error: Error & { code: string }) => {
      assert.equal(error.code, code);
      assert.match(error.message, why);
      return error.message.includes(url + name) && !error.message.includes('secret');
    });
  await fails('page', 'NOT_A_TORRENT', /not a usable torrent file/);
  await fails('loop', 'CANNOT_FETCH', /redirects more than/);
  await fails('file', 'CANNOT_FETCH', /not HTTP or HTTPS/);
  await fails('huge', 'CANNOT_FETCH', /too many for a torrent file/);
  await fails('cut', 'CANNOT_FETCH', /incomplete/);
  await fails('gone', 'CANNOT_FETCH', /status 404/);
  server.removeAllListeners('connection').on('connection', (socket) => socket.destroy());
  await fails('down', 'CANNOT_FETCH', /cannot be reached/);
  await assert.rejects(find('http://'), { code: 'CANNOT_FETCH', message: /not a valid URL/ });
});

test('closes the connection when the user cancels', async (t) => {
  const { url, server } = await serve(t, () => {});
  const cancel = new AbortController();
  const failed = assert.rejects(find(url, cancel.signal), { name: 'AbortError' });
  const [, response] = await once(server, 'request');
  cancel.abort();
  await Promise.all([failed, once(response, 'close')]);
});
