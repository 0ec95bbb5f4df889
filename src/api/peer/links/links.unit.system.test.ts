import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFile, readFile, stat, utimes, writeFile } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { decodeExtended, parse } from 'content-disposition';
import { readMetainfo } from '../../../peer/store/base/local-metainfo.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { Room } from '../../../sharing/items/testing/room.ts';
import { TestPeerApi } from '../testing/test-peer-api.ts';
import { formatLinkPath } from './link-path.ts';
import { LINK_LIMITS } from './link-server.ts';
import { Links } from './links.ts';

const PLACE = { host: '127.0.0.1', port: 0 };
const ODD = `<img src=x onerror=alert(1)> "100%" #1?\u202e.html`;

/** Sends a target exactly as it is written. `fetch` would resolve its dots. */
async function raw(link: string, target: string): Promise<IncomingMessage> {
  const [reply] = await once(
    get({ host: PLACE.host, port: new URL(link).port, path: target, agent: false }),
    'response',
  );
  return reply.on('error', () => {});
}

async function linked(peer: TestPeerApi, path: string): Promise<{ sha1: string; url: string }> {
  const { sha1 } = await peer.control.share(path);
  const { status, body } = await peer.ask('PUT', `/contents/${sha1}/link`);
  assert.equal(status, 200, JSON.stringify(body));
  return { sha1, url: body.url };
}

test('links', async (t) => {
  const peer = await TestPeerApi.start(t, { links: PLACE });
  const link = (path: string) => linked(peer, path);
  const bytes = await readFile(await peer.write('film one.mp4', 700_000));
  await peer.write(`photos/${ODD}`, 100);
  await peer.write('photos/2026/a.bin', 70_000);
  await peer.write('photos/empty', 0);
  const file = await link(peer.path('film one.mp4'));
  const folder = await link(peer.path('photos'));
  const token = new URL(folder.url).pathname;

  await t.test('a file comes whole and in ranges', async () => {
    assert.match(file.url, /^http:\/\/127\.0\.0\.1:\d+\/[\w-]{22}\/film%20one\.mp4$/);
    const whole = await fetch(file.url);
    assert.equal(whole.headers.get('content-type'), 'video/mp4');
    assert.deepEqual(Buffer.from(await whole.arrayBuffer()), bytes);
    assert.equal((await peer.control.status(file.sha1)).uploaded, bytes.length);
    const part = await fetch(file.url, { headers: { range: 'bytes=300000-300009' } });
    assert.deepEqual([part.status, part.headers.get('content-range')], [206, 'bytes 300000-300009/700000']);
    assert.deepEqual(Buffer.from(await part.arrayBuffer()), bytes.subarray(300_000, 300_010));
    const head = (headers: Record<string, string>) => fetch(file.url, { method: 'HEAD', headers });
    assert.equal((await head({ range: 'bytes=700000-' })).status, 416);
    assert.equal((await head({ range: 'bytes=5-', 'if-range': '"other"' })).headers.get('content-length'), '700000');
  });

  await t.test('nothing else is served, and nothing can be changed', async () => {
    await peer.write('photos/later.txt', 10);
    const targets = ['/', '/api/v1/contents', `/${'A'.repeat(22)}/`, `/${folder.sha1}/`, `${token}photos/later.txt`];
    targets.push(
      `${token}film%20one.mp4`,
      `${token}photos/../film%20one.mp4`,
      `${token}photos/%2e%2e%2ffilm%20one.mp4`,
      `${token}%`,
    );
    for (const target of targets) assert.equal((await raw(folder.url, target)).resume().statusCode, 404, target);
    for (const method of ['PUT', 'POST', 'DELETE']) assert.equal((await fetch(file.url, { method })).status, 405);
  });

  await t.test('names are text on the page and in headers, and a shared page has no rights', async () => {
    const page = await (await fetch(folder.url)).text();
    assert.doesNotMatch(page, /<img|\u202e/);
    const hrefs = [...page.matchAll(/<li><a href="([^"]+)"/g)].map(([, href]) => new URL(href, folder.url));
    const replies = await Promise.all(hrefs.map((href) => fetch(href)));
    const sizes = await Promise.all(replies.map(async (reply) => (await reply.arrayBuffer()).byteLength));
    assert.deepEqual(sizes, [70_000, 100, 0]);
    assert.match(replies[1].headers.get('content-security-policy')!, /^sandbox; default-src 'none'/);
    assert.match(replies[1].headers.get('content-disposition')!, /^inline; [ -~]+$/);
    assert.equal(replies[1].headers.get('referrer-policy'), 'no-referrer');
  });

  await t.test('both names in a header are readable, for browsers and for curl', async () => {
    for (const name of ['\u00dcbung 1', '\u8bfe\u7a0b; \u0443\u0440\u043e\u043a \u{1f600}', '100%25']) {
      const { url } = await link(await peer.write(name, 10));
      for (const [ending, method] of ['', '.zip', '.torrent'].flatMap((each) => [
        [each, 'GET'],
        [each, 'HEAD'],
      ])) {
        const reply = await fetch(new URL(formatLinkPath(new URL(url).pathname.split('/')[1], name + ending), url), {
          method,
        });
        await reply.bytes();
        const header = Buffer.from(reply.headers.get('content-disposition')!, 'latin1').toString();
        const { parameters } = parse(header, { extended: false });
        assert.deepEqual(
          [parameters.filename, decodeExtended(parameters['filename*'])],
          [name + ending, name + ending],
        );
      }
    }
  });

  await t.test('its torrent names it as the only web seed', async () => {
    const asked = [
      fetch(`${folder.url}photos.torrent`),
      fetch(folder.url, { headers: { accept: 'application/x-bittorrent' } }),
    ];
    for (const reply of await Promise.all(asked)) {
      const { info, webSeeds } = readMetainfo(await reply.bytes());
      assert.deepEqual([Buffer.from(info.infoHash).toString('hex'), webSeeds], [folder.sha1, [folder.url]]);
    }
  });

  await t.test('pipelined requests are answered in order', async () => {
    const { port, pathname } = new URL(file.url);
    const count = 2 * LINK_LIMITS.repliesPerSource;
    const socket = connect(Number(port), PLACE.host);
    const ask = (at: number) => `GET ${pathname} HTTP/1.1\r\nHost: x\r\nRange: bytes=${at}-${at}\r\n`;
    const requests = Array.from({ length: count }, (_, at) => ask(at));
    socket.write(`${requests.join('\r\n')}Connection: close\r\n\r\n`);
    const starts = [...(await buffer(socket)).toString('latin1').matchAll(/content-range: bytes (\d+)/g)];
    assert.deepEqual(
      starts.map(([, at]) => Number(at)),
      [...requests.keys()],
    );
  });

  await t.test(
    'the rate limit applies, a source has a limited number of downloads, and a pause breaks them off',
    async () => {
      await peer.ask('PUT', '/rates', { upload: 1_024 });
      const { sha1, url } = await link(await peer.write('slow', 2_000_000));
      const { pathname } = new URL(url);
      const replies = await Promise.all(
        Array.from({ length: LINK_LIMITS.repliesPerSource + 1 }, () => raw(url, pathname)),
      );
      const served = replies.filter(({ statusCode }) => statusCode === 200);
      assert.equal(served.length, LINK_LIMITS.repliesPerSource);
      const ends = Promise.allSettled(served.map((reply) => buffer(reply)));
      await peer.control.pause(sha1);
      assert.ok((await ends).every(({ status }) => status === 'rejected'));
      assert.equal((await fetch(url)).status, 503);

      await peer.control.resume(sha1);
      await waitFor('sharing', async () => (await peer.control.status(sha1)).state === 'seeding');
      const reply = await raw(url, pathname);
      const ended = assert.rejects(buffer(reply));
      assert.equal((await peer.ask('DELETE', `/contents/${sha1}/link`)).status, 204);
      await ended;
      assert.deepEqual((await peer.ask('GET', `/contents/${sha1}/link`)).body, { link: null });
      assert.notEqual((await peer.ask('PUT', `/contents/${sha1}/link`)).body.url, url);
      assert.equal((await fetch(url)).status, 404);
      await peer.ask('PUT', '/rates', { upload: null });
    },
  );

  await t.test('links outlast a restart only while their contents do, and the port closes with the last', async () => {
    const saved = peer.path('links.json');
    const first = new Links(peer.control, { ...PLACE, file: saved });
    const { url } = await first.create(folder.sha1);
    await first.close();
    assert.equal((await stat(saved)).mode & 0o077, 0);
    const second = new Links(peer.control, { ...PLACE, file: saved });
    t.after(() => second.close());
    await second.restore();
    const again = second.find(folder.sha1)!.url;
    assert.equal(new URL(again).pathname, new URL(url).pathname);
    assert.equal((await fetch(again)).status, 200);
    const blockedFile = peer.path('blocked.json');
    await copyFile(saved, blockedFile);
    const warnings: string[] = [];
    const taken = { ...PLACE, port: Number(new URL(again).port) };
    const blocked = new Links(peer.control, { ...taken, file: blockedFile, onWarning: (text) => warnings.push(text) });
    await blocked.restore();
    await blocked.close();
    assert.match(warnings.join(), /cannot serve links on port/);
    await assert.rejects(stat(blockedFile));
    await peer.control.remove(folder.sha1);
    assert.equal((await fetch(folder.url)).status, 404);
    await waitFor('the saved link to end', () =>
      stat(saved).then(
        () => false,
        () => true,
      ),
    );
    await assert.rejects(raw(again, '/'));
    // An open page may still ask for it.
    assert.deepEqual((await peer.ask('GET', `/contents/${folder.sha1}/link`)).body, { link: null });
  });

  await t.test('an edited file is not sent', async () => {
    await writeFile(peer.path('film one.mp4'), Buffer.alloc(bytes.length + 1));
    await assert.rejects(async () => (await fetch(file.url)).arrayBuffer());
    await waitFor('the pause', async () => (await peer.control.status(file.sha1)).state === 'paused');
  });
});

test('a link ends when another peer of the user shares other files from its path', async (t) => {
  const room = new Room(t);
  const [lasting, passing] = await Promise.all([room.open('user'), room.open('user', 'nothing')]);
  const links = new Links(lasting, PLACE);
  t.after(() => links.close());
  const names = ['asked', 'unasked', 'same'];
  for (const name of names) for (const file of ['cat', 'passport']) await room.write(`${name}/${file}`, file);
  const [asked, unasked, same] = await Promise.all(
    names.map(async (name) => {
      const { sha1 } = await lasting.share(room.path(name));
      return { sha1, ...(await links.create(sha1)) };
    }),
  );
  await utimes(room.path('same/cat'), 1, 1);
  await passing.share(room.path('same'));
  await passing.share(room.path('unasked'), { exclude: ['passport'] });
  await passing.share(room.path('asked'), { exclude: ['passport'] });
  assert.equal((await fetch(`${asked.url}asked/passport`)).status, 404);
  await waitFor('the end of the other link', () => links.find(unasked.sha1) === undefined);
  await assert.rejects(links.create(asked.sha1), { code: 'NOT_NOW' });
  assert.equal((await fetch(`${same.url}same/passport`)).status, 200);
});
