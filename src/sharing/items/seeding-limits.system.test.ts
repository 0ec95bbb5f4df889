import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { test } from 'node:test';
import { assertFiles } from '../../peer/content/testing/test-managers.ts';
import { serve } from '../../peer/swarm/web/testing/test-web-seed.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { HOST, Room } from './testing/room.ts';
import { TorrentSite } from './testing/torrent-site.ts';

async function seeder(t, options = {}, keeps = 'everything') {
  const room = new Room(t);
  const site = await TorrentSite.start(t);
  const torrent = site.torrent({ passkeys: ['key'], isPrivate: true });
  const { sha1 } = torrent;
  let leechers = 0;
  const stage = {
    room,
    site,
    torrent,
    sha1,
    size: site.content.info.size,
    peer: await room.open('seeds', keeps, options),
    status: () => stage.peer.status(sha1),
    get: async (more = {}) => await (await stage.peer.get(torrent, more)).completed(),
    finishes: () => waitFor('the limit', async () => (await stage.status()).hasFinishedSeeding),
    seeds: () => waitFor('seeding', async () => (await stage.status()).state === 'seeding'),
    async restart(next = options) {
      await stage.peer.close();
      stage.peer = await room.open('seeds', keeps, next);
    },
    async leech() {
      const name = `leecher-${leechers++}`;
      const leecher = await room.open(name, 'nothing');
      const bare = site.torrent({ isPrivate: true, hasWebSeed: false });
      await (await leecher.get(bare, { peers: [{ host: HOST, port: stage.peer.port }] })).completed();
      assertFiles(room.path(name), site.content);
      await leecher.close();
    },
  };
  return stage;
}

for (const keeps of ['everything', 'downloads']) {
  test(`totals add up over runs, and trackers hear only of each run: ${keeps}`, async (t) => {
    const stage = await seeder(t, {}, keeps);
    const { size, site } = stage;
    await stage.get();
    await stage.leech();
    await stage.restart();
    await stage.get();
    await stage.leech();
    const { totals, uploaded, downloaded } = await stage.status();
    assert.deepEqual([totals.downloaded, totals.uploaded, downloaded, uploaded], [size, 2 * size, 0, size]);
    await stage.peer.close();
    assert.equal(site.announces('key').at(-1).get('uploaded'), String(size));
  });
}

test('a ratio counts all runs; the item then keeps its files, and stays silent after a restart', async (t) => {
  const stage = await seeder(t);
  const { site } = stage;
  await stage.get({ seedingLimits: { ratio: 2 } });
  await stage.leech();
  await stage.restart();
  await stage.seeds();
  await stage.leech();
  await stage.finishes();
  await waitFor('two farewells', () => site.announces('key').filter((each) => each.get('event') === 'stopped')[1]);
  const heard = site.announces('key').length;
  await stage.restart();
  await stage.finishes();
  const { state, reason, seedingLimits } = await stage.get();
  assert.deepEqual([state, reason, seedingLimits], ['paused', null, { ratio: 2, seconds: 0 }]);
  await stage.peer.close();
  assert.equal(site.announces('key').length, heard);
  assertFiles(stage.room.path('seeds'), site.content);
});

test('a higher limit lets it seed again, and a resume lifts only the limit that it has reached', async (t) => {
  const stage = await seeder(t);
  await stage.get({ seedingLimits: { ratio: 5, seconds: 1 } });
  await stage.finishes();
  assert.equal((await stage.status()).totals.seedingSeconds, 1);
  await stage.peer.setSeedingLimits(stage.sha1, { seconds: 2 });
  await stage.seeds();
  await stage.finishes();
  await stage.peer.resume(stage.sha1);
  await stage.restart();
  await stage.seeds();
  assert.deepEqual((await stage.status()).seedingLimits, { ratio: 5, seconds: 0 });
});

test("the peer's limits apply to downloads without their own, and never to the user's shares", async (t) => {
  const stage = await seeder(t, { seedingLimits: { seconds: 1 } });
  await stage.room.write('mine', 'mine');
  const share = await stage.peer.share(stage.room.path('mine'));
  const other = await stage.peer.get((await TorrentSite.start(t)).torrent(), { seedingLimits: { seconds: 0 } });
  await other.completed();
  await stage.get();
  await stage.finishes();
  for (const { sha1 } of [share, other]) assert.equal((await stage.peer.status(sha1)).state, 'seeding');
  await stage.restart({});
  await stage.seeds();
});

test('an item that has finished seeding is complete only if its files are', async (t) => {
  const stage = await seeder(t);
  await stage.get({ seedingLimits: { seconds: 1 }, files: ['0'] });
  await stage.finishes();
  rmSync(stage.room.path('seeds/content/0'));
  await stage.get({ files: ['0', '1', '2'] });
  assertFiles(stage.room.path('seeds'), stage.site.content);
  await stage.finishes();
  rmSync(stage.room.path('seeds/content/1'));
  await stage.get();
  assertFiles(stage.room.path('seeds'), stage.site.content);
});

test('a download has no limits while it is followed', async (t) => {
  const room = new Room(t);
  await room.write('lesson/task', 'one');
  const [teacher, pupil] = await Promise.all([room.open('teacher'), room.open('pupil')]);
  await teacher.share(room.path('lesson'), { watch: true });
  const { id } = await (await pupil.get('lesson', { seedingLimits: { seconds: 1 } })).completed();
  const finishes = () => waitFor('the limit', async () => (await pupil.status(id)).hasFinishedSeeding);
  await finishes();
  await pupil.get('lesson', { follow: true });
  await room.has(pupil, 1);
  await pupil.stopFollowing(id);
  await finishes();
});

test('a waiting magnet link keeps its limits and its selection through a restart', async (t) => {
  const stage = await seeder(t);
  const { sha1, site, room } = stage;
  await stage.peer.get(`magnet:?xt=urn:btih:${sha1}&so=0,2-7`, { seedingLimits: { ratio: 3 } });
  await stage.restart();
  await stage.peer.followFeed(
    await room.write('torrents/a.torrent', stage.torrent.bytes).then(() => room.path('torrents')),
  );
  await stage.seeds();
  await stage.restart();
  assert.deepEqual((await stage.status()).seedingLimits, { ratio: 3, seconds: 0 });
  const wanted = async () => (await stage.peer.files(sha1)).map(({ isWanted }) => isWanted);
  assert.deepEqual(await wanted(), [true, false, true]);
  await (await stage.peer.get(`magnet:?xt=urn:btih:${sha1}&so=1`)).completed();
  assertFiles(room.path('seeds'), site.content);
});

test('so= that selects no file is an error', async (t) => {
  const stage = await seeder(t);
  await stage.get();
  const { peer, room, sha1, site } = stage;
  const link = `magnet:?xt=urn:btih:${sha1}&so=3`;
  const error = { code: 'NO_SUCH_FILE', message: /so=/ };
  await assert.rejects(peer.get(link), error);
  const leecher = await room.open('leecher', 'nothing');
  const { url } = await serve(t, (_, response) => response.end(site.torrent({ isPrivate: true }).bytes));
  await assert.rejects((await leecher.get(`${link}&xs=${url}`)).completed(), error);
});

test('invalid parts of so= are reported', async (t) => {
  const { peer, sha1 } = await seeder(t);
  const { warnings } = await peer.get(`magnet:?xt=urn:btih:${sha1}&so=0,abc,7-2,&so=1%`);
  assert.match(warnings.join(), /so= .* ignoring 3 of its parts/);
});

test('limits that make no sense are refused', async (t) => {
  const stage = await seeder(t);
  for (const seedingLimits of [{ ratio: -1 }, { ratio: Number.NaN }, { seconds: 0.5 }]) {
    await assert.rejects(stage.get({ seedingLimits }), { code: 'BAD_REQUEST' });
  }
  await assert.rejects(stage.get({ seedingLimits: { ratio: 1 }, follow: true }), { code: 'BAD_REQUEST' });
  assert.deepEqual(await stage.peer.list(), []);
});
