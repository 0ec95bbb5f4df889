import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { RECHECK_MS } from '../../peer/store/base/sealed-files.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { TestPeerApi } from './testing/test-peer-api.ts';

const MIB = 1024 * 1024;

test('sends files with their types and names, whole or in ranges, and keeps pages harmless', async (t) => {
  const peer = await TestPeerApi.start(t);
  const film = await peer.write('shared/a film, 100% "good".mp4', 700_000);
  await peer.write('shared/page.html', 100);
  await peer.write('shared/empty.txt', 0);
  await peer.write('shared/\u8bfe.txt', 10);
  for (const script of ['a.js', 'b.MJS', 'c.ecma']) await peer.write(`shared/${script}`, 10);
  const { content } = await peer.peer.paths.share(peer.path('shared'));
  const get = (name: string, headers: Record<string, string> = {}, method = 'GET') =>
    fetch(`${peer.url}/contents/${content.sha1}/data/shared/${encodeURIComponent(name)}`, { headers, method });
  const bytes = await readFile(film);
  const name = 'a film, 100% "good".mp4';

  const whole = await get(name);
  const { headers } = whole;
  assert.ok(Buffer.from(await whole.arrayBuffer()).equals(bytes));
  assert.deepEqual(
    [headers.get('content-type'), headers.get('content-length'), headers.get('x-content-type-options')],
    ['video/mp4', '700000', 'nosniff'],
  );
  assert.match(headers.get('content-disposition')!, /^inline; filename=/);
  const etag = headers.get('etag')!;

  const part = await get(name, { range: 'bytes=300000-599999', 'if-range': etag });
  assert.equal(part.status, 206);
  assert.equal(part.headers.get('content-range'), 'bytes 300000-599999/700000');
  assert.ok(Buffer.from(await part.arrayBuffer()).equals(bytes.subarray(300_000, 600_000)));
  assert.equal((await get(name, { range: 'bytes=0-1', 'if-range': '"other"' })).status, 200);
  const beyond = await get(name, { range: 'bytes=700000-' });
  assert.deepEqual([beyond.status, beyond.headers.get('content-range')], [416, 'bytes */700000']);

  const page = await get('page.html');
  assert.equal(page.headers.get('content-type'), 'text/html');
  assert.match(page.headers.get('content-security-policy')!, /^sandbox; default-src 'none'/);
  assert.equal(await (await get('empty.txt')).text(), '');
  for (const script of ['a.js', 'b.MJS', 'c.ecma']) {
    const { headers } = await get(script);
    assert.doesNotMatch(headers.get('content-type')!, /script/, `browsers would run ${script}`);
    assert.equal(headers.get('x-content-type-options'), 'nosniff');
  }
  const head = await get(name, {}, 'HEAD');
  assert.deepEqual([head.status, head.headers.get('content-length')], [200, '700000']);
  for (const method of ['GET', 'HEAD']) {
    const header = (await get('\u8bfe.txt', {}, method)).headers.get('content-disposition');
    assert.equal(header, `inline; filename="\xe8\xaf\xbe.txt"; filename*=UTF-8''%E8%AF%BE.txt`);
  }
  const saved = await fetch(`${peer.url}/contents/${content.sha1}/data/shared/page.html?save`);
  assert.match(saved.headers.get('content-disposition')!, /^attachment/);
  for (const path of ['shared', 'page.html', 'shared%2f..%2fshared%2fpage.html', '..%2f..%2fetc%2fpasswd']) {
    assert.equal((await fetch(`${peer.url}/contents/${content.sha1}/data/${path}`)).status, 404, path);
  }
});

test('streams a part of an incomplete file, and downloads that part first', async (t) => {
  const seeder = await TestPeerApi.start(t);
  const film = await seeder.write('film.mkv', 12 * MIB);
  const { content } = await seeder.peer.paths.share(film);
  // Slow enough that the whole file cannot arrive while the disk is busy.
  const peer = await TestPeerApi.start(t, { downloadRate: MIB });
  const peers = [{ host: '127.0.0.1', port: seeder.peer.port }];
  await peer.ask('POST', '/contents', { content: content.sha1, peers });
  const at = `/contents/${content.sha1}`;
  await waitFor('the download', async () => (await peer.ask('GET', at)).body.state === 'downloading');
  const start = 11 * MIB;
  const reply = await fetch(`${peer.url}${at}/data/film.mkv`, { headers: { range: `bytes=${start}-` } });
  assert.equal(reply.status, 206);
  const got = Buffer.from(await reply.arrayBuffer());
  assert.ok(got.equals((await readFile(film)).subarray(start)));
  const { body } = await peer.ask('GET', at);
  assert.ok(body.bytesDone < 9 * MIB, `the end arrived only after ${body.bytesDone} bytes`);

  await peer.ask('PUT', '/rates', { download: 1024 });
  // A reader must not wait for pieces that will never come.
  const waiting = fetch(`${peer.url}${at}/data/film.mkv`).then(async (each) => {
    await each.arrayBuffer();
    return each.status;
  });
  waiting.catch(() => {});
  await waitFor('the reader', () => peer.peer.contents.get(content.sha1)?.download?.picker.urgent.size === 1);
  await peer.ask('POST', `${at}/pause`);
  assert.notEqual(await waiting.catch(() => 'broken'), 200);
  assert.equal((await peer.ask('GET', `${at}/data/film.mkv`)).body.error.code, 'NOT_NOW');
});

test('does not send an edit to a finished file of an incomplete download, and reports it', async (t) => {
  const seeder = await TestPeerApi.start(t);
  await seeder.write('lesson/a.txt', 100_000);
  await seeder.write('lesson/b.bin', 8 * MIB);
  const { content } = await seeder.peer.paths.share(seeder.path('lesson'));
  const peer = await TestPeerApi.start(t, { downloadRate: MIB / 4 });
  const peers = [{ host: '127.0.0.1', port: seeder.peer.port }];
  await peer.ask('POST', '/contents', { content: content.sha1, peers, sequential: true });
  const at = `/contents/${content.sha1}`;
  await waitFor('the download', async () => (await peer.ask('GET', at)).body.state === 'downloading');
  const get = () => fetch(`${peer.url}${at}/data/lesson/a.txt`);
  assert.deepEqual(Buffer.from(await (await get()).arrayBuffer()), await readFile(seeder.path('lesson/a.txt')));
  await writeFile(peer.path('downloads/lesson/a.txt'), 'my private note', { flag: 'r+' });
  await sleep(RECHECK_MS + 1);
  const refused = await get();
  assert.deepEqual([refused.status, JSON.parse(await refused.text()).error.code], [422, 'CHANGED']);
  const { state, reasonCode } = (await peer.ask('GET', at)).body;
  assert.deepEqual([state, reasonCode], ['paused', 'CHANGED']);
});
