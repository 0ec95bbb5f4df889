import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { describe, test } from 'node:test';
import { RateLimiter } from '../../peer/swarm/exchange/rate-limiter.ts';
import { Scope } from '../../runtime/scope.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { realWeb } from '../urls/web.ts';
import { INSTANCE_TURN_MS, MAX_ACTIVE, MAX_FEED_BYTES } from './limits.ts';
import { readSource } from './sources/source.ts';
import { FeedSite, PASSKEY, rss, TestCatalogue } from './testing/feed-site.ts';
import { FeedUser } from './testing/feed-user.ts';

const item = (title: string, link: string) =>
  `<item><title>${title}</title><link>${link.replaceAll('&', '&amp;')}</link></item>`;

// Most of their time is spent waiting for the next reading.
describe('feeds', { concurrency: true }, () => {
  test("another site's torrent files and magnet links are seeded, and a shorter feed removes nothing", async (t) => {
    const user = await FeedUser.open(t);
    const site = await FeedSite.start(t);
    const a = await user.release({ 'a.iso': 'A' });
    const b = await user.release({ 'b.iso': 'B' });
    site.files.set('/a.torrent', a.torrent);
    site.files.set('/feed', rss(item('A', '/a.torrent') + item('B', b.magnet) + item('Local', 'file:///a.torrent')));
    await user.peer.followFeed(site.url('/feed'));
    await user.seeds(a, b);
    const { failures } = await user.refresh();
    assert.deepEqual(
      failures.map(({ name }) => name),
      ['Local'],
    );
    assert.deepEqual(site.log, ['/feed 200', '/a.torrent 200', '/feed 304']);

    site.files.set('/feed', rss(''));
    assert.deepEqual((await user.refresh()).counts, { added: 2, waiting: 0, failed: 0, retired: 0 });
    await user.assertFiles({ 'a.iso': 'A', 'b.iso': 'B' });
  });

  test('what is no feed is refused without its passkey, and is not stored', async (t) => {
    const { peer } = await FeedUser.open(t);
    const site = await FeedSite.start(t, new TestCatalogue());
    site.files.set('/page', '<html><body>Hello</body></html>');
    site.files.set('/huge', randomBytes(MAX_FEED_BYTES + 1));
    site.files.set('/other', rss(''));
    const refusals = {
      [site.url(`/page?passkey=${PASSKEY}`)]: /\/page cannot be read: it sends a web page/,
      [site.url(`/none?passkey=${PASSKEY}`)]: /\/none cannot be read: .* 404; check the URL/,
      [site.url(`/huge?passkey=${PASSKEY}`)]: /\/huge cannot be read: it sends more than/,
      [site.url(`/other?passkey=${PASSKEY}`)]: /\/other is not the feed of a Swarmkeeper tracker/,
      [site.url('/torrents/feed.xml')]: /401; check that the URL has a valid passkey/,
      'ftp://example.org/feed.xml': /begins with http/,
    };
    for (const [url, message] of Object.entries(refusals)) {
      await assert.rejects(peer.followFeed(url, { removeRetired: true }), { code: 'BAD_FEED', message });
    }
    assert.deepEqual(await peer.feeds(), []);
  });

  test('a feed from the internet cannot lead to this machine', async (t) => {
    const site = await FeedSite.start(t);
    await using scope = Scope.root();
    const address = { url: site.url('/a.torrent'), headers: {}, isConfined: false };
    await assert.rejects(realWeb({})(address, {}, scope.signal, { namedBy: '192.0.2.1' }), { code: 'NOT_ALLOWED' });
    assert.deepEqual(site.log, []);
  });

  test('a folder: a half-written file is tried again, and a removed item does not come back', async (t) => {
    const user = await FeedUser.open(t);
    const a = await user.release({ 'a.iso': 'A' });
    const b = await user.release({ 'b.iso': 'B' });
    const path = (name = '') => user.room.path('torrents', name);
    await mkdir(path());
    await writeFile(path('a.torrent'), a.torrent.subarray(0, 40));
    await user.peer.followFeed(path());
    await user.feed('the failure', ({ failures }) => failures.length === 1);
    await writeFile(path('a.torrent'), a.torrent);
    await user.seeds(a);

    await user.peer.remove(a.sha1);
    await user.restart();
    await rm(path('a.torrent'));
    await writeFile(path('again.torrent'), a.torrent);
    await writeFile(path('b.torrent'), b.torrent);
    await user.seeds(b);
    assert.deepEqual((await user.refresh()).counts, { added: 1, waiting: 0, failed: 0, retired: 0 });
    assert.equal(await user.status(a), undefined);
  });

  test("releases of one name and the user's files all survive, and data that is there is seeded in place", async (t) => {
    const user = await FeedUser.open(t);
    const catalogue = new TestCatalogue();
    const site = await FeedSite.start(t, catalogue);
    const releases = [
      await user.release({ 'image.iso': 'Monday' }),
      await user.release({ 'image.iso': 'Tuesday' }),
      await user.release({ 'image.iso': 'Wednesday' }),
      await user.release({ 'notes.txt': 'theirs' }),
      await user.release({ 'docs/a': 'theirs', 'docs/b': 'B' }),
      await user.release({ 'log.txt': 'begin, end' }),
      await user.release({ 'big.iso': 'n'.repeat(200_000) }),
      await user.release({ 'set/a': 'A'.repeat(99_000), 'set/b': 'B', 'set/c': 'C'.repeat(99_000) }),
    ];
    const mine = {
      'image.iso': 'Tuesday',
      'notes.txt': 'my own',
      'docs/a': 'my own',
      'log.txt': 'begin',
      'big.iso': 'o'.repeat(200_000),
      'set/b': 'b',
    };
    for (const [path, text] of Object.entries(mine)) await user.room.write(`seeds/${path}`, text);
    for (const release of releases) catalogue.publish(release);
    await user.peer.followFeed(site.url());
    await user.seeds(...releases);
    const [monday, , wednesday, notes, docs, log, big, set] = releases.map(({ sha1 }) => sha1.slice(0, 10));
    await user.assertFiles({
      ...mine,
      [`${monday}/image.iso`]: 'Monday',
      [`${wednesday}/image.iso`]: 'Wednesday',
      [`${notes}/notes.txt`]: 'theirs',
      [`${docs}/docs/a`]: 'theirs',
      [`${docs}/docs/b`]: 'B',
      [`${log}/log.txt`]: 'begin, end',
      [`${big}/big.iso`]: 'n'.repeat(200_000),
      [`${set}/set/a`]: 'A'.repeat(99_000),
      [`${set}/set/b`]: 'B',
      [`${set}/set/c`]: 'C'.repeat(99_000),
    });
    assert.equal((await user.status(releases[1]))?.downloaded, 0);
  });

  test('another instance takes over from one that hangs, also after a restart', async (t) => {
    const user = await FeedUser.open(t);
    const catalogue = new TestCatalogue();
    const first = await FeedSite.start(t, catalogue);
    const second = await FeedSite.start(t, catalogue);
    const { id } = await user.peer.followFeed(first.url());
    first.fault = 'unavailable';
    second.fault = 'unavailable';
    await user.restart();
    const failing = await user.feed('the problem', ({ state }) => state === 'failing');
    assert.doesNotMatch(JSON.stringify(failing), new RegExp(PASSKEY));

    const release = await user.release({ 'a.iso': 'A' });
    catalogue.publish(release);
    first.fault = 'hang';
    second.fault = undefined;
    await user.seeds(release);
    assert.equal((await user.peer.followFeed(first.url())).id, id);
    assert.equal((await user.peer.feeds()).length, 1);
  });

  test('an instance that answers without news does not keep a release back', async (t) => {
    const catalogue = new TestCatalogue();
    const lonely = new TestCatalogue();
    const first = await FeedSite.start(t, lonely);
    await FeedSite.start(t, catalogue);
    catalogue.retire({ sha1: 'a'.repeat(40) });
    await using scope = Scope.root();
    const limiter = new RateLimiter(Number.POSITIVE_INFINITY, 0);
    const access = { source: first.url(), isConfined: false, web: realWeb({}), limiter, scope };
    lonely.urls.push(...catalogue.urls);
    const { items, position } = await readSource(access, undefined);
    assert.deepEqual(items, []);
    assert.equal(position.kind, 'catalogue');
    const later = await readSource(access, { ...position, sinceMs: position.sinceMs! - INSTANCE_TURN_MS });
    assert.equal(later.items.length, 1);
  });

  test('a missing torrent file is tried again after a restart, and one of version 2 is named', async (t) => {
    const user = await FeedUser.open(t);
    const catalogue = new TestCatalogue();
    const site = await FeedSite.start(t, catalogue);
    const release = await user.release({ 'a.iso': 'A' });
    const torrent = Buffer.from('d4:infod9:file treede12:meta versioni2e4:name2:v212:piece lengthi16384eee');
    catalogue.publish({ sha1: '2'.repeat(40), torrent });
    catalogue.changes.push({ sha1: release.sha1, isRetired: false });
    await user.peer.followFeed(site.url());
    await user.feed('both failures', ({ counts }) => counts.failed === 2);
    await user.restart();
    catalogue.torrents.set(release.sha1, release.torrent);
    await user.seeds(release);
    const { failures } = await user.feed('one failure', ({ counts }) => counts.failed === 1);
    assert.match(failures[0].problem, /version 2 only/);
    assert.equal(failures[0].nextTry, null);
  });

  test('only unchanged files that were downloaded for the feed leave with a retired release', async (t) => {
    const user = await FeedUser.open(t);
    const catalogue = new TestCatalogue();
    const site = await FeedSite.start(t, catalogue);
    const plain = await user.release({ 'plain.iso': 'plain' });
    const edited = await user.release({ 'edited/a': 'A', 'edited/b': 'B' });
    const there = await user.release({ 'there.iso': 'there' });
    const before = await user.release({ 'before.iso': 'before' });
    const after = await user.release({ 'after.iso': 'after' });
    const twice = await user.release({ 'twice.iso': 'twice' });
    const all = [plain, edited, there, before, after, twice];
    await user.room.write('seeds/there.iso', 'there');
    await user.peer.get(before.sha1);
    for (const release of all) catalogue.publish(release);
    await user.peer.followFeed(site.url(), { removeRetired: true });
    await user.seeds(...all);
    await user.peer.get(after.sha1);
    await user.room.write('seeds/edited/a', 'my edit');
    await user.room.write('torrents/twice.torrent', twice.torrent);
    await user.peer.followFeed(user.room.path('torrents'));
    await waitFor('the other feed', async () => (await user.peer.feeds())[1].counts.added === 1);

    for (const release of all) catalogue.retire(release);
    const { kept } = await user.feed('the retirements', ({ counts }) => counts.added + counts.waiting === 0);
    const staying = { 'there.iso': 'there', 'before.iso': 'before', 'after.iso': 'after', 'twice.iso': 'twice' };
    await user.assertFiles({ ...staying, 'edited/a': 'my edit' });
    assert.deepEqual(kept.sort(), [user.room.path('seeds/edited/a'), user.room.path('seeds/there.iso')]);
    assert.deepEqual((await user.peer.list()).map(({ name }) => name).sort(), ['after.iso', 'before.iso', 'twice.iso']);

    catalogue.publish(plain);
    await user.seeds(plain);
    // A restored cluster has lost that, and has the retirement on its second page.
    catalogue.changes = [];
    for (const release of [before, after, plain]) catalogue.retire(release);
    const requests = site.log.length;
    await waitFor('a reading after both pages', () => site.log.length >= requests + 3);
    await user.refresh();
    await user.assertFiles({ ...staying, 'edited/a': 'my edit', 'plain.iso': 'plain' });
  });

  test('a later command seeds what an earlier one has downloaded, and deletes it only with the option', async (t) => {
    const user = await FeedUser.open(t, 'downloads');
    const catalogue = new TestCatalogue();
    const site = await FeedSite.start(t, catalogue);
    const old = await user.release({ 'old.iso': 'old' });
    const present = await user.release({ 'new.iso': 'new' });
    catalogue.publish(old);
    catalogue.publish(present);
    await user.peer.followFeed(site.url());
    await user.seeds(old, present);
    catalogue.retire(old);
    await user.feed('the retirement', ({ counts }) => counts.retired === 1 && counts.waiting === 0);
    assert.equal((await user.status(old))?.feed?.isRetired, true);
    await user.assertFiles({ 'old.iso': 'old', 'new.iso': 'new' });

    await user.restart();
    catalogue.torrents.clear();
    await user.peer.followFeed(site.url(), { removeRetired: true });
    await user.seeds(present);
    await user.feed('the removal', ({ counts }) => counts.retired === 0);
    await user.assertFiles({ 'new.iso': 'new' });
  });

  test('only a few downloads begin at a time, the newest first', async (t) => {
    const user = await FeedUser.open(t);
    const site = await FeedSite.start(t);
    const sha1s = Array.from({ length: MAX_ACTIVE + 2 }, () => randomBytes(20).toString('hex'));
    site.files.set('/feed', rss(sha1s.map((sha1) => item(sha1, `magnet:?xt=urn:btih:${sha1}`)).join('')));
    const begun: string[] = [];
    let begunBeforeStall: string[] | undefined;
    user.peer.onFeedNotice((notice) => notice.type === 'added' && begun.push(notice.sha1));
    user.peer.on(({ type }) => {
      if (type === 'stall') begunBeforeStall ??= [...begun];
    });
    await user.peer.followFeed(site.url('/feed'));
    // Nobody has them, and stalled downloads make way.
    await user.feed('all downloads', ({ counts }) => counts.added === sha1s.length);
    assert.deepEqual(begunBeforeStall?.sort(), sha1s.slice(0, MAX_ACTIVE).sort());
  });
});
