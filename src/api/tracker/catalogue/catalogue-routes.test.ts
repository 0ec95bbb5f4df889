import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseRssFeed } from 'feedsmith';
import { madeUpTorrent } from '../../../../test/harness/made-up-torrent.ts';
import { MemoryTracker } from '../../../../test/harness/memory-tracker.ts';
import { decodeDictionary, encode } from '../../../bittorrent/bencode.ts';
import { parseMagnet } from '../../../bittorrent/magnet.ts';
import { MAX_TORRENT_BYTES, PART_BYTES } from '../../../tracker/base/catalogue.ts';
import { AS_OPERATOR, appOf } from '../../testing/test-app.ts';

const OWN = ['udp', 'http'].map((scheme) => `${scheme}://127.0.0.1:6969/announce`);

async function start(t) {
  const app = await appOf(new MemoryTracker());
  t.after(() => app.close());
  const headers = { ...AS_OPERATOR, 'content-type': 'application/x-bittorrent' };
  const upload = (file) => app.inject({ method: 'POST', url: '/api/v1/torrents', headers, payload: Buffer.from(file) });
  const change = (method, path, payload) =>
    app.inject({ method, url: `/api/v1/${path}`, headers: AS_OPERATOR, payload });
  const visit = (path, more = {}) =>
    app.inject({ url: `/torrents/${path}`, remoteAddress: '203.0.113.7', headers: more });
  return { upload, publish: async ({ file }) => (await upload(file)).json(), change, visit };
}

const trackersOf = (file) =>
  decodeDictionary(file)
    .get('announce-list')
    .map((tier) => tier.map((url) => Buffer.from(url).toString()));

test('a file of any length keeps its info, and gets our trackers before those of its publisher', async (t) => {
  const { publish, visit } = await start(t);
  const tiers = [
    ['http://127.0.0.1:6969/an-old-passkey-0123456789/announce'],
    ['udp://other.example:1', 'wss://web.example'],
  ];
  for (const bytes of [20, PART_BYTES - 100, PART_BYTES, 3 * PART_BYTES]) {
    for (const first of ['', 'x'.repeat(PART_BYTES)]) {
      const torrent = madeUpTorrent('film', bytes, {
        A: first,
        'announce-list': tiers,
        'url-list': 'https://cdn.example/',
      });
      const { torrent: told, warnings } = await publish(torrent);
      const { rawPayload, headers } = await visit(`${torrent.sha1}.torrent`);
      assert.equal(Number(headers['content-length']), rawPayload.length);
      assert.deepEqual(Buffer.from(decodeDictionary(rawPayload).span('info')), Buffer.from(torrent.info));
      assert.deepEqual([trackersOf(rawPayload), warnings], [[...OWN.map((url) => [url]), tiers[1]], []]);
      const { trackers, webSeeds } = parseMagnet(told.magnet);
      assert.deepEqual([trackers, webSeeds], [[...OWN, tiers[1][0]], ['https://cdn.example/']]);
    }
  }
});

test("the publisher's passkey at another tracker is left out, and named", async (t) => {
  const { publish, visit } = await start(t);
  const secret = 'secret0123456789abcdef';
  const urls = [
    `https://a.example/${secret}/announce`,
    `http://b.example/announce?pk=${secret}`,
    'http://me:secret@c.example/',
  ];
  const torrent = madeUpTorrent('film', 20, { 'announce-list': [urls] });
  const published = await publish(torrent);
  assert.deepEqual(
    published.warnings.map((text) => /\w\.example/.exec(text)[0]),
    ['a.example', 'b.example', 'c.example'],
  );
  assert.doesNotMatch(JSON.stringify(published), /secret/);
  for (const path of ['', 'feed.xml', `${torrent.sha1}.torrent`])
    assert.doesNotMatch((await visit(path)).body, /secret/);
});

test('repeating is harmless, a new comment keeps the date, and retiring ends everything but the record', async (t) => {
  const { publish, change, visit } = await start(t);
  const torrent = madeUpTorrent('film');
  const commented = { file: encode({ comment: 'new', info: decodeDictionary(torrent.info) }) };
  const replies = [await publish(torrent), await publish(torrent), await publish(commented)];
  assert.deepEqual(
    replies.map(({ outcome }) => outcome),
    ['added', 'unchanged', 'updated'],
  );
  assert.equal(replies[2].torrent.publishedAt, replies[0].torrent.publishedAt);
  const { cursor } = (await visit('changes.json')).json();
  assert.match((await visit(`${torrent.sha1}.torrent`)).body, /comment3:new/);

  for (const _ of [1, 2]) assert.equal((await change('DELETE', `torrents/${torrent.sha1}`)).statusCode, 200);
  assert.equal((await visit(`${torrent.sha1}.torrent`)).statusCode, 404);
  for (const path of ['', 'feed.xml']) assert.doesNotMatch((await visit(path)).body, /film/);
  const retired = [{ sha1: torrent.sha1, isRetired: true }];
  for (const after of [cursor, 'of0another0cluster-99']) {
    assert.deepEqual((await visit(`changes.json?after=${after}`)).json().changes, retired);
  }
  assert.equal((await change('GET', 'torrents?state=retired&name=film')).json().total, 1);
  assert.equal((await publish(torrent)).outcome, 'added');
});

test('bad files are refused with the reason, and change nothing', async (t) => {
  const { upload, visit } = await start(t);
  const { file } = madeUpTorrent('film', 200);
  for (const [body, status, message] of [
    [Buffer.alloc(0), 400, /not a valid torrent file/],
    [Buffer.from('<!doctype html>'), 400, /not a valid torrent file/],
    [file.subarray(0, -30), 400, /not a valid torrent file/],
    [madeUpTorrent('n'.repeat(2_000)).file, 400, /its name has more/],
    [madeUpTorrent('film', 20, { announce: `http://a/${'x/'.repeat(40_000)}` }).file, 400, /too many trackers/],
    [Buffer.alloc(MAX_TORRENT_BYTES + 1), 413, /may have 16/],
  ]) {
    const reply = await upload(body);
    assert.equal(reply.statusCode, status);
    assert.match(reply.json().error.message, message);
  }
  assert.deepEqual((await visit('changes.json')).json().changes, []);
});

test('names and comments stay text in the page, the feed and the headers', async (t) => {
  const { publish, visit } = await start(t);
  const text = '<script>"&amp;\']]>\r\nSet-Cookie: a\u0001\uffff\u202e';
  const torrent = madeUpTorrent(text, 20, { comment: text });
  assert.equal((await publish(torrent)).torrent.name, text);
  const page = await visit(`?search=${encodeURIComponent('<script>"')}`);
  assert.match(page.body, /Found 1 torrent/);
  assert.doesNotMatch(page.body, /<script|\u202e/);
  const { body } = await visit('feed.xml');
  assert.ok(!body.includes('\u0001') && !body.includes('\uffff'));
  const [{ title, description }] = parseRssFeed(body).items;
  assert.ok(title.startsWith('<script>"'), title);
  assert.doesNotMatch(description, /<script/);
  assert.doesNotMatch((await visit(`${torrent.sha1}.torrent`)).headers['content-disposition'], /[\r\n]/);
});

test('the page searches by words without case and accents, and has pages', async (t) => {
  const { publish, visit } = await start(t);
  const special = madeUpTorrent('Émile_100%.iso');
  for (const torrent of [special, ...Array.from({ length: 51 }, (_, i) => madeUpTorrent(`night-${i}`))])
    await publish(torrent);
  const rowsOf = async (query) => (await visit(query)).body.split('<li>').length - 1;
  const queries = [
    '',
    '?page=2',
    '?page=3',
    '?search=ISO+emile',
    '?search=%25',
    `?search=${special.sha1}`,
    '?search=night+50',
  ];
  assert.deepEqual(await Promise.all(queries.map(rowsOf)), [50, 2, 0, 1, 1, 1, 1]);
  assert.match((await visit('?search=night')).body, /href="\.\/\?search=night&amp;page=2"/);
});

test('the feed and the files have an ETag that changes with them', async (t) => {
  const { publish, change, visit } = await start(t);
  const torrent = madeUpTorrent('film');
  await publish(torrent);
  const paths = ['feed.xml', `${torrent.sha1}.torrent`];
  const tags = await Promise.all(paths.map(async (path) => (await visit(path)).headers.etag));
  const statuses = () =>
    Promise.all(paths.map(async (path, i) => (await visit(path, { 'if-none-match': `W/${tags[i]}` })).statusCode));
  assert.deepEqual(await statuses(), [304, 304]);
  await publish(madeUpTorrent('next'));
  assert.deepEqual(await statuses(), [200, 304]);
  await change('PUT', 'announce-urls', { urls: ['https://proxy.example'] });
  assert.deepEqual(await statuses(), [200, 200]);
});

test("stated URLs replace the instances' own in torrents, the status and the feed behind a proxy", async (t) => {
  const { publish, change, visit } = await start(t);
  for (const url of [
    'ftp://a/',
    'udp://a/announce',
    'http://a/announce?x=1',
    'http://a/a-passkey-0123456789/announce',
    'a',
  ]) {
    assert.equal((await change('PUT', 'announce-urls', { urls: [url] })).statusCode, 400, url);
  }
  const urls = ['udp://proxy.example:6969/announce', 'https://proxy.example/bt/announce'];
  assert.deepEqual((await change('PUT', 'announce-urls', { urls: [urls[0], 'https://proxy.example/bt/'] })).json(), {
    urls,
  });
  const torrent = madeUpTorrent('film');
  const file = `https://proxy.example/bt/torrents/${torrent.sha1}.torrent`;
  assert.equal((await publish(torrent)).torrent.url, file);
  assert.deepEqual(trackersOf((await visit(`${torrent.sha1}.torrent`)).rawPayload).flat(), urls);
  assert.deepEqual((await change('GET', 'cluster')).json().announceUrls, urls);
  const enclosureFor = async (headers) =>
    parseRssFeed((await visit('feed.xml', headers)).body).items[0].enclosures[0].url;
  assert.equal(await enclosureFor({ host: 'upstream', 'x-forwarded-for': '192.0.2.1' }), file);
  assert.equal(await enclosureFor({ host: 'proxy.example' }), file);
  assert.match(await enclosureFor({ host: 'second.example:6969' }), /^http:\/\/second\.example:6969\/torrents\//);
  await change('PUT', 'announce-urls', { urls: [] });
  assert.deepEqual((await change('GET', 'cluster')).json().announceUrls, OWN);
});
