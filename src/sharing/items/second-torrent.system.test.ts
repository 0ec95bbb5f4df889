// A second torrent file or link for a known info hash, and a second info hash for known files.

import assert from 'node:assert/strict';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { assertFiles } from '../../peer/content/testing/test-managers.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import { testContent } from '../../peer/store/testing/test-content.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { FeedSite, rss } from '../feeds/testing/feed-site.ts';
import { realWeb } from '../urls/web.ts';
import { Room } from './testing/room.ts';
import { PIECE_BYTES, TorrentSite } from './testing/torrent-site.ts';

const OLD = 'old0123456789abcdef';
const NEW = 'new0123456789abcdef';

async function open(t) {
  const room = new Room(t);
  const start = () => room.open('seeds', 'everything', { web: realWeb({}) });
  const stage = {
    room,
    site: await TorrentSite.start(t),
    peer: await start(),
    folder: room.path('seeds'),
    async get(torrent, options = {}) {
      const download = await stage.peer.get(torrent, options);
      return { ...(await download.completed()), warnings: download.warnings };
    },
    async restart() {
      await stage.peer.close();
      stage.peer = await start();
    },
    trackers: async (sha1) => readMetainfo(await stage.peer.torrent(sha1)).trackers.flat(),
  };
  return stage;
}

const linkTo = (sha1, ...trackers) =>
  [`magnet:?xt=urn:btih:${sha1}`, ...trackers.map((url) => `tr=${encodeURIComponent(url)}`)].join('&');

test('a private torrent changes to its new passkey permanently, and says so without showing it', async (t) => {
  const stage = await open(t);
  const { site } = stage;
  const { sha1 } = await stage.get(site.torrent({ isPrivate: true, passkeys: [OLD] }));
  await site.hears(OLD, 'completed');
  const { warnings } = await stage.get(site.torrent({ isPrivate: true, passkeys: [NEW] }));
  assert.deepEqual(warnings, [
    `the peer already had content, and now has a new passkey for the tracker ${site.announceUrl('***')}`,
  ]);
  await site.hears(OLD, 'stopped');
  const started = await site.hears(NEW, 'started');
  // A site credits the difference between two announces, and must not count the download again.
  assert.deepEqual([started.get('left'), started.get('downloaded')], ['0', '0']);
  await stage.restart();
  for (const same of [site.torrent({ isPrivate: true }), linkTo(sha1), sha1]) {
    assert.deepEqual((await stage.get(same)).warnings, []);
  }
  assert.deepEqual(await stage.trackers(sha1), [site.announceUrl(NEW)]);
  assert.ok(site.announces(NEW).every((each) => each.get('event') !== 'completed'));
});

test('a public torrent gets the trackers of each file and link', async (t) => {
  const stage = await open(t);
  const { site } = stage;
  const { sha1 } = await stage.get(site.torrent({ passkeys: ['one'] }));
  assert.match((await stage.get(site.torrent({ passkeys: ['two', 'one'] }))).warnings[0], /also uses the tracker /);
  await stage.get(linkTo(sha1, site.announceUrl('three')));
  await site.hears('three', 'started');
  await stage.restart();
  assert.deepEqual(
    await stage.trackers(sha1),
    ['one', 'two', 'three'].map((key) => site.announceUrl(key)),
  );
});

for (const paused of [false, true]) {
  test(`a waiting link takes the torrent file, and keeps its own trackers${paused ? ', while it is paused' : ''}`, async (t) => {
    const stage = await open(t);
    const { site } = stage;
    const torrent = site.torrent({ passkeys: ['file'] });
    const { sha1 } = await stage.peer.get(linkTo(torrent.sha1, site.announceUrl('link')), { paused });
    assert.match((await stage.peer.get(torrent)).warnings[0], /has its list of files/);
    await stage.restart();
    assert.equal((await stage.peer.files(sha1)).length, 3);
    if (paused) await stage.peer.resume(sha1);
    await stage.get(sha1);
    assertFiles(stage.folder, site.content);
    assert.deepEqual(await stage.trackers(sha1), [site.announceUrl('link'), site.announceUrl('file')]);
  });
}

test('a download without a source uses the web seed that a later link brings', async (t) => {
  const stage = await open(t);
  const { sha1 } = await stage.peer.get(stage.site.torrent({ hasWebSeed: false }));
  await waitFor('the download', async () => (await stage.peer.status(sha1)).state === 'downloading');
  const { warnings } = await stage.get(`${linkTo(sha1)}&ws=${stage.site.url}`);
  assert.match(warnings[0], /has 1 more web seed/);
  assertFiles(stage.folder, stage.site.content);
});

test("a feed's new passkey reaches its own torrents, and no feed changes those of the user", async (t) => {
  const stage = await open(t);
  const { site } = stage;
  const feed = await FeedSite.start(t);
  const other = await TorrentSite.start(t);
  const mine = await stage.get(other.torrent({ isPrivate: true, passkeys: ['mine'] }), { saveAs: 'mine' });
  const item = (name) =>
    `<item><guid>${name}</guid><enclosure url="${feed.url(`/${name}.torrent`)}" type="application/x-bittorrent"/></item>`;
  feed.files.set('/feed.xml', rss(item('own') + item('users')));
  for (const passkey of [OLD, NEW]) {
    feed.files.set('/own.torrent', site.torrent({ isPrivate: true, passkeys: [passkey] }).bytes);
    feed.files.set('/users.torrent', other.torrent({ isPrivate: true, passkeys: [passkey] }).bytes);
    await stage.peer.followFeed(feed.url(`/feed.xml?passkey=${passkey}`));
    await site.hears(passkey, 'started');
    await waitFor('the feed', async () => (await stage.peer.feeds())[0].counts.waiting === 0);
  }
  assert.equal((await stage.peer.feeds()).length, 1);
  assert.deepEqual(await stage.trackers(mine.sha1), [other.announceUrl('mine')]);
});

const SAME_FILES = {
  'another tag': {},
  'longer pieces': { pieceLength: 4 * PIECE_BYTES },
  'pad files': { pieceLength: 4 * PIECE_BYTES, padFiles: true },
};

for (const [difference, options] of Object.entries(SAME_FILES)) {
  test(`a torrent with the same files and ${difference} seeds them in place`, async (t) => {
    const stage = await open(t);
    const { site, folder } = stage;
    const first = await stage.get(site.torrent());
    const requests = site.fileRequests;
    const second = await stage.get(site.torrent({ ...options, isPrivate: true, passkeys: ['second'] }));
    await site.hears('second', 'started');
    await stage.restart();
    for (const { sha1 } of [first, second]) assert.equal((await stage.get(sha1)).savedAs, 'content');
    assert.deepEqual([readdirSync(folder), site.fileRequests], [['content'], requests]);
    for (const told of site.announces('second')) {
      assert.deepEqual([told.get('left'), told.get('downloaded')], ['0', '0']);
      assert.notEqual(told.get('event'), 'completed');
    }
  });

  test(`a torrent with other bytes of the same lengths and ${difference} gets its own copy`, async (t) => {
    const stage = await open(t);
    await stage.get(stage.site.torrent());
    const other = await TorrentSite.start(t);
    const { sha1 } = await stage.peer.get(other.torrent({ ...options, hasWebSeed: false }));
    assert.equal((await stage.peer.status(sha1)).savedAs, 'content (2)');
    assertFiles(stage.folder, stage.site.content);
  });
}

test('a resume fetches a deleted file with the first torrent, and both seed it again', async (t) => {
  const stage = await open(t);
  const { site } = stage;
  const { id } = await stage.get(site.torrent({ isPrivate: true }));
  await stage.get(site.torrent({ isPrivate: true, pieceLength: 4 * PIECE_BYTES, hasWebSeed: false }));
  rmSync(stage.room.path('seeds/content/1'));
  await stage.restart();
  await waitFor('both to notice', async () => (await stage.peer.list()).every(({ taken }) => taken));
  await stage.peer.resume(id);
  const isWhole = ({ state, bytesDone, size }) => state === 'seeding' && bytesDone === size;
  await waitFor('both to be whole', async () => (await stage.peer.list()).every(isWhole));
  assertFiles(stage.folder, site.content);
});

test('a feed seeds the same files in place too', async (t) => {
  const stage = await open(t);
  await stage.get(stage.site.torrent());
  await stage.room.write('torrents/a.torrent', stage.site.torrent({ isPrivate: true, passkeys: ['second'] }).bytes);
  await stage.peer.followFeed(stage.room.path('torrents'));
  assert.equal((await stage.site.hears('second', 'started')).get('left'), '0');
  assert.deepEqual(readdirSync(stage.folder), ['content']);
});

test('an unfinished download keeps its name to itself, even if its files have theirs', async (t) => {
  const stage = await open(t);
  const { site } = stage;
  await stage.get(site.torrent(), { files: ['0', '2'], sequential: true });
  writeFileSync(stage.room.path('seeds/content/1'), Buffer.alloc(3 * PIECE_BYTES));
  assert.equal((await stage.get(site.torrent({ isPrivate: true }))).savedAs, 'content (2)');
});

for (const removed of ['the first', 'the second', 'both']) {
  test(`the removal of ${removed} deletes what its plan says, and nothing that the other seeds`, async (t) => {
    const stage = await open(t);
    const { site, peer, folder } = stage;
    const first = await stage.get(site.torrent());
    const second = await stage.get(site.torrent({ isPrivate: true }));
    await assert.rejects(peer.get((await TorrentSite.start(t)).torrent(), { update: true }), { code: 'IN_USE' });
    const id = { 'the first': first.sha1, 'the second': second.sha1, both: first.id }[removed];
    const plan = await peer.planRemoval(id);
    await peer.remove(id, { deleteFiles: true, planId: plan.id });
    if (removed === 'both') return assert.deepEqual([plan.deleted.length, readdirSync(folder)], [3, []]);
    assert.deepEqual(plan.deleted, []);
    assertFiles(folder, site.content);
    await stage.restart();
    const [{ state, bytesLeft, taken }, ...others] = await stage.peer.list();
    assert.deepEqual([state === 'paused', bytesLeft, taken, others], [false, 0, undefined, []]);
  });
}

test('the removal of a folder leaves the one file that a torrent inside it seeds', async (t) => {
  const stage = await open(t);
  const { sha1 } = await stage.get(stage.site.torrent());
  const episode = testContent([{ path: [], length: 2 * PIECE_BYTES }], { pieceLength: PIECE_BYTES });
  const inside = { folder: stage.room.path('seeds/content'), saveAs: '0', paused: true };
  await stage.peer.get({ bytes: episode.metainfo, called: 'episode' }, inside);
  await stage.peer.remove(sha1, { deleteFiles: true });
  assert.deepEqual(readdirSync(inside.folder), ['0']);
});
