import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shownSource } from '../../base/feed-source.ts';
import { PASSKEY, rss } from '../testing/feed-site.ts';
import { catalogueAt } from './catalogue.ts';
import { parseTorrentFeed } from './parse-feed.ts';

const BASE = new URL('https://example.org/feeds/all.xml');
const MAGNET = `magnet:?xt=urn:btih:${'a'.repeat(40)}`;

const itemsIn = (text: string) => parseTorrentFeed(text, BASE).items;
const linksIn = (item: string) => itemsIn(rss(`<item><title>T</title>${item}</item>`)).map(({ link }) => link);

test('an RSS item leads to its torrent file, or else to its magnet link, or else to an unmarked link', () => {
  const enclosure = '<enclosure url="/get?id=1&amp;a=2" type="application/x-bittorrent"/>';
  assert.deepEqual(linksIn(`<link>${MAGNET}</link>${enclosure}`), ['https://example.org/get?id=1&a=2']);
  assert.deepEqual(linksIn('<link>a.torrent</link><enclosure url="a.mp3" type="audio/mpeg"/>'), [
    'https://example.org/feeds/a.torrent',
  ]);
  assert.deepEqual(linksIn(`<link>/page</link><enclosure url="${MAGNET}" type="application/x-bittorrent"/>`), [MAGNET]);
  assert.deepEqual(linksIn('<link>/download.php?id=7</link>'), ['https://example.org/download.php?id=7']);
});

test('an Atom entry may have several torrents', () => {
  const links =
    '<link href="/page"/><link rel="enclosure" href="/a.torrent"/><link rel="enclosure" href="/b.torrent"/>';
  const items = itemsIn(`<feed xmlns="http://www.w3.org/2005/Atom"><entry><id>1</id>${links}</entry></feed>`);
  assert.deepEqual(
    items.map(({ link }) => link),
    ['https://example.org/a.torrent', 'https://example.org/b.torrent'],
  );
});

test('a remote feed cannot name a local file', () => {
  assert.deepEqual(linksIn('<link>file:///home/me/a.torrent</link>'), [null]);
  assert.deepEqual(linksIn('<link>C:\\a.torrent</link>'), [null]);
  assert.deepEqual(linksIn('<link>/home/me/a.torrent</link>'), ['https://example.org/home/me/a.torrent']);
});

test('an item keeps its key when its link is signed anew, and gets another with a new date', () => {
  const keyOf = (token: string, date: string) =>
    itemsIn(rss(`<item><guid>g</guid><pubDate>${date}</pubDate><link>/a.torrent?t=${token}</link></item>`))[0].key;
  assert.equal(keyOf('1', 'Monday'), keyOf('2', 'Monday'));
  assert.notEqual(keyOf('1', 'Monday'), keyOf('1', 'Tuesday'));
});

test('a page, a cut-off feed and other JSON are no feeds', () => {
  assert.throws(() => itemsIn('<!DOCTYPE html><html><body>Sign in</body></html>'), /a web page/);
  assert.throws(() => itemsIn(rss('<item><title>T</title></item>').slice(0, -25)), /no valid RSS/);
  assert.throws(() => itemsIn('{"changes":[]}'), /RSS or Atom/);
});

test('the changes of an HTTPS feed are never read by HTTP', () => {
  const { urls } = catalogueAt(new URL('http://192.0.2.1:6969/torrents/changes.json?passkey=k'), BASE, '192.0.2.1');
  assert.deepEqual(urls, ['https://example.org/feeds/changes.json?passkey=k']);
});

test('a shown URL has no passkey and no password', () => {
  assert.equal(shownSource(`http://me:secret@example.org/feed.xml?passkey=${PASSKEY}`), 'http://example.org/feed.xml');
  assert.equal(shownSource(`https://example.org/rss/${PASSKEY}/all.xml`), 'https://example.org/rss/***/all.xml');
  assert.equal(shownSource(`example.org/feed.xml?passkey=${PASSKEY}`), 'example.org/feed.xml');
});
