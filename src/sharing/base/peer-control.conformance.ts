// What every implementation of `PeerControl` must do.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { testNetwork } from '../../../test/harness/test-network.ts';
import { MAX_WEB_SEEDS } from '../../bittorrent/bep19.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { MAX_TORRENT_URLS, parseMagnet } from '../../bittorrent/magnet.ts';
import { makeEntries } from '../../peer/disk/tree/testing/disk-tree.ts';
import { InProcessMachine } from '../../peer/store/testing/in-process-machine.ts';
import { testContent } from '../../peer/store/testing/test-content.ts';
import { sendRange, serve, UNKNOWN_HOST_URL, withWebSeeds } from '../../peer/swarm/web/testing/test-web-seed.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import type { LocalPeer } from '../items/local-peer.ts';
import { openPeer } from '../items/open-peer.ts';
import { folderOfSender } from '../send/sender-folder.ts';
import { TestSite } from '../urls/testing/test-site.ts';
import { realWeb } from '../urls/web.ts';
import type { CodeQuestion, GetOptions, PeerControl, PeerEvent } from './peer-control.ts';

/** Nobody has this content. */
const UNKNOWN = '7'.repeat(40);

/** @param controlOf returns the implementation under test for a peer, whose data is in `data` */
export function peerControlConformance(
  name: string,
  controlOf: (peer: LocalPeer, data: string) => Promise<PeerControl>,
): void {
  describe(name, () => {
    const { group } = testNetwork();
    const opened: AsyncDisposable[] = [];
    let root: string;
    let seeder: LocalPeer;
    let peer: PeerControl;
    const path = (...names: string[]) => join(root, ...names);

    async function open(data: string): Promise<LocalPeer> {
      const cluster = { group, interfaces: ['127.0.0.1'] };
      const place = {
        data: path(data),
        downloads: path('downloads'),
        client: { host: '127.0.0.1', localDiscovery: false },
      };
      const local = await openPeer({
        ...place,
        keeps: 'everything',
        web: realWeb({}),
        cluster,
        environment: { machine: new InProcessMachine() },
      });
      opened.push(local);
      return local;
    }

    async function write(file: string, bytes = 40_000): Promise<string> {
      await mkdir(dirname(path(file)), { recursive: true });
      await writeFile(path(file), randomBytes(bytes));
      return path(file);
    }

    /** Lets the seeder share these files. Returns the sha1 of the first name in their paths. */
    async function seeded(...files: string[]): Promise<string> {
      for (const file of files) await write(`seeded/${file}`);
      return (await seeder.share(path('seeded', files[0].split('/')[0]))).sha1;
    }

    const fromSeeder = () => ({ peers: [{ host: '127.0.0.1', port: seeder.port }] });
    const assertArrived = async (file: string, at = path('downloads', file)) =>
      assert.deepEqual(await readFile(at), await readFile(path('seeded', file)));

    before(async () => {
      root = await mkdtemp(join(tmpdir(), 'swarmkeeper-control-'));
      seeder = await open('seeder');
      peer = await controlOf(await open('peer'), path('peer'));
      opened.push(peer);
    });
    after(async () => {
      for (const each of opened.reverse()) await each[Symbol.asyncDispose]();
      await rm(root, { recursive: true, force: true });
    });

    test('leaves out what is excluded, follows links on request, and names what it does not share', async () => {
      const folder = makeEntries(path('own/site'), 'index', 'a.log', '../logo', 'logo -> ../logo', 'gone -> ../gone');
      const { sha1, leftOut } = await peer.share(folder, { exclude: ['*.log'], followLinks: true });
      const files = (await peer.files(sha1)).map((file) => file.path);
      assert.deepEqual(files, ['site/index', 'site/logo']);
      assert.deepEqual(leftOut, [
        { path: 'a.log', reason: 'excluded' },
        { path: 'gone', reason: 'broken-link' },
      ]);
      await peer.remove(sha1);
    });

    test('keeps an excluded file out of the folders above and below, until it is lifted', async () => {
      const course = makeEntries(path('own/course'), 'exam/task', 'exam/solutions', 'exam/old/a', 'drafts/b', 'plan');
      const shared = async (inside: string, options = {}) => {
        const { sha1 } = await peer.share(join(course, inside), options);
        const files = await peer.files(sha1);
        await peer.remove(sha1);
        return files.map((file) => file.path.slice(file.path.indexOf('/') + 1)).join(' ');
      };
      assert.equal(await shared('exam', { exclude: ['solutions'] }), 'old/a task');
      assert.equal(await shared('', { exclude: ['drafts', 'old'] }), 'exam/task plan');
      assert.equal(await shared('exam'), 'task');
      assert.equal(await shared('drafts'), 'b', 'the user has named that very folder');
      assert.equal(await shared('', { include: ['exam/solutions'] }), 'exam/solutions exam/task plan');
      assert.equal(await shared(''), 'exam/solutions exam/task plan');
      assert.equal(await shared('exam'), 'task', 'a folder keeps its own exclusions');
    });

    test('leaves out keys and well-known secrets unless they are named, also from a watched path', async () => {
      for (const watch of [false, true]) {
        const folder = makeEntries(path(`own/app-${watch}`), `main-${watch}`, '.env');
        await writeFile(join(folder, 'lab.key'), randomBytes(32).toString('hex'));
        const plain = await peer.share(folder, { watch });
        assert.deepEqual(plain.leftOut, [
          { path: '.env', reason: 'secret' },
          { path: 'lab.key', reason: 'own-data' },
        ]);
        const { sha1, leftOut } = await peer.share(folder, { watch, include: ['.env'] });
        assert.deepEqual(leftOut, [{ path: 'lab.key', reason: 'own-data' }]);
        assert.equal((await peer.files(sha1)).length, 2);
        await assert.rejects(peer.share(folder, { include: ['../other'] }), { code: 'BAD_REQUEST' });
        await peer.remove(sha1);
      }
      await assert.rejects(peer.share(path('peer/places.key')), { code: 'OWN_DATA' });
    });

    test('follows a path from version to version, under its first sha1 too', async () => {
      await write('seeded/syllabus/task');
      const first = await seeder.share(path('seeded/syllabus'), { watch: true });
      const versions: unknown[] = [];
      const forget = peer.on((event) => event.type === 'version' && versions.push(event.content.following?.version));
      const download = await peer.get(first.sha1, { ...fromSeeder(), follow: true });
      const { following, version } = await download.completed();
      assert.deepEqual([following?.role, following?.version, version?.isOwn], ['follow', 1, false]);
      const status = async () => (await peer.status(first.sha1)).following;
      await waitFor('the event', () => versions.includes(1));

      await peer.pause(first.sha1);
      await rename(await write('saved'), path('seeded/syllabus/task'));
      await waitFor('version 2 to be known', async () => (await status())?.newest === 2);
      assert.deepEqual([(await status())?.state, (await status())?.version], ['paused', 1]);
      await peer.resume(first.sha1);
      await waitFor('the next version', () => versions.includes(2));
      await assertArrived('syllabus/task');
      await waitFor('the report', async () => (await seeder.followers(first.sha1))[0]?.version === 2);
      forget();

      const { sha1 } = await peer.status(first.sha1);
      await peer.stopFollowing(first.sha1);
      assert.equal((await peer.status(sha1)).following, undefined);
      await assert.rejects(peer.status(first.sha1), { code: 'NOT_FOUND' });
      await Promise.all([peer.remove(sha1), seeder.remove(first.sha1)]);
    });

    test('watches a path until it is removed', async () => {
      await write('own/diary');
      const { sha1 } = await peer.share(path('own/diary'), { watch: true });
      await assert.rejects(peer.share(path('own/diary'), { watch: true, isPrivate: true }), { code: 'BAD_REQUEST' });
      await assert.rejects(peer.get(sha1, { follow: true }), { code: 'SHARED' });
      await rename(await write('saved'), path('own/diary'));
      await waitFor('the next version', async () => (await peer.status(sha1)).following?.version === 2);
      assert.deepEqual(await peer.followers(sha1), []);
      await peer.remove(sha1);
      assert.deepEqual(
        (await peer.list()).filter(({ name }) => name === 'diary'),
        [],
      );
    });

    test('shares a path, and reports it as plain data', async () => {
      await write('own/album/a.txt');
      await write('own/album/back\\slash');
      const progress: number[][] = [];
      const trackers = ['udp://127.0.0.1:9/announce'];
      const shared = await peer.share(relative('.', path('own/album')), {
        trackers,
        onProgress: (...now) => progress.push(now),
      });
      assert.deepEqual([shared.name, shared.size, shared.skipped.length], ['album', 40_000, 1]);
      assert.deepEqual([parseMagnet(shared.magnet).trackers, progress.at(-1)], [trackers, [40_000, 40_000]]);
      const status = await peer.status(shared.sha1);
      assert.deepEqual([status.state, status.folder, status.bytesLeft], ['seeding', path('own'), 0]);
      assert.deepEqual(JSON.parse(JSON.stringify(status)), status);
      assert.ok((await peer.list()).some(({ sha1 }) => sha1 === shared.sha1));
      await writeFile(path('album.torrent'), await peer.torrent(shared.sha1));
      assert.equal((await peer.get(relative('.', path('album.torrent')))).sha1, shared.sha1);
      await peer.remove(shared.sha1, { deleteFiles: true });
      assert.ok(existsSync(path('own/album/a.txt')));
    });

    test('shares a paused content again, and reports the version that a new one replaces', async (t) => {
      const file = await write('own/notes');
      const { sha1 } = await peer.share(file);
      await peer.pause(sha1);
      await peer.share(file);
      assert.equal((await peer.status(sha1)).state, 'seeding');
      const events: PeerEvent[] = [];
      t.after(peer.on((event) => events.push(event)));
      await peer.share(await write('own/notes'));
      await waitFor('the event', () => events.some((event) => event.type === 'removed' && event.sha1 === sha1));
    });

    test('downloads a content, tells its listeners, and deletes its files on request', async (t) => {
      const sha1 = await seeded('film');
      const events: PeerEvent[] = [];
      t.after(peer.on((event) => events.push(event)));
      const download = await peer.get(sha1, fromSeeder());
      const states: string[] = [];
      const complete = await download.completed({ onProgress: ({ state }) => states.push(state) });
      assert.deepEqual([complete.path, complete.bytesDone], [path('downloads/film'), 40_000]);
      assert.equal(states.at(-1), 'seeding');
      await assertArrived('film');
      assert.equal((await download.completed()).state, 'seeding');

      await waitFor('the event', () => events.some(({ type }) => type === 'done'));
      await peer.pause(sha1);
      const isPaused = (event: PeerEvent) => event.type === 'state' && event.content.state === 'paused';
      await waitFor('the pause', () => events.some(isPaused));
      await peer.resume(sha1);
      await download.completed();
      await peer.remove(sha1, { deleteFiles: true });
      await waitFor('the removal', () => events.at(-1)?.type === 'removed');
      assert.equal(events.filter(({ type }) => type === 'done').length, 1);
      assert.ok(!existsSync(complete.path));
    });

    test('waits while the user has paused a download, but not beyond the signal', async () => {
      const sha1 = await seeded('later');
      const download = await peer.get(sha1, { ...fromSeeder(), paused: true });
      const stop = new AbortController();
      const reason = new Error('enough');
      const waiting = download.completed({ signal: stop.signal, onProgress: () => stop.abort(reason) });
      await assert.rejects(waiting, (error) => error === reason);
      const completed = download.completed();
      await peer.resume(sha1);
      await completed;
      await assertArrived('later');
    });

    test('ends a wait without progress with the reason, and leaves the download as it is', async () => {
      const sha1 = await seeded('awaited');
      const download = await peer.get(sha1);
      const message = /made no progress for 0\.1 s: nobody seems to share it now$/;
      await assert.rejects(download.completed({ timeoutMs: 100 }), { code: 'TIMED_OUT', message });
      assert.equal((await peer.status(sha1)).state, 'metadata');
      await peer.pause(sha1);
      await assert.rejects(download.completed({ timeoutMs: 100 }), { code: 'TIMED_OUT', message: /it is paused$/ });
      await peer.remove(sha1);
    });

    test('downloads only the chosen files', async () => {
      const sha1 = await seeded('trip/a.mkv', 'trip/b.txt', 'trip/c.jpg');
      const download = await peer.get(sha1, { ...fromSeeder(), files: ['*.mkv'] });
      await download.completed();
      const files = (await peer.files(sha1)).map((file) => [file.path, file.isWanted]);
      assert.deepEqual(files, [
        ['trip/a.mkv', true],
        ['trip/b.txt', false],
        ['trip/c.jpg', false],
      ]);
      await assert.rejects(peer.choose(sha1, ['trip/c'], true), { code: 'NOT_FOUND' });
      await peer.choose(sha1, ['trip/b.txt'], true);
      await download.completed();
      await assertArrived('trip/b.txt');
      await (await peer.get(sha1, { files: ['*.jpg'] })).completed();
      await assertArrived('trip/c.jpg');

      const nothing = await peer.get(await seeded('hike/a.txt'), { ...fromSeeder(), files: ['*.mkv'] });
      await assert.rejects(nothing.completed(), { code: 'NO_SUCH_FILE' });
    });

    test("stops at the user's own file, and continues under another name", async () => {
      const sha1 = await seeded('report');
      const own = await readFile(await write('downloads/report', 10));
      const download = await peer.get(sha1, fromSeeder());
      await assert.rejects(download.completed(), { code: 'PAUSED' });
      assert.equal((await peer.status(sha1)).reasonCode, 'FILE_EXISTS');
      await peer.resume(sha1, { saveAs: 'theirs' });
      await assertArrived('report', (await download.completed()).path);
      assert.deepEqual(await readFile(path('downloads/report')), own);
    });

    test('ends the wait for a content that is removed', async () => {
      const download = await peer.get(UNKNOWN);
      await assert.rejects(peer.files(UNKNOWN), { code: 'NOT_NOW' });
      await assert.rejects(peer.offer(UNKNOWN, ['all']), { code: 'NOT_COMPLETE' });
      await Promise.all([assert.rejects(download.completed(), { code: 'REMOVED' }), peer.remove(UNKNOWN)]);
    });

    test('warns of peers in a magnet link that it must not contact', async () => {
      const { warnings } = await peer.get(`magnet:?xt=urn:btih:${UNKNOWN}&x.pe=127.0.0.1:9`, { paused: true });
      assert.match(warnings.join(), /^ignoring 127\.0\.0\.1:9/);
      await peer.remove(UNKNOWN);
    });

    test('downloads a magnet link that names only web servers', async (t) => {
      const content = testContent([{ path: [], length: 100_000 }], { pieceLength: 16_384 });
      const { url } = await serve(t, (request, response) => {
        if (request.url === '/x.torrent') response.end(content.metainfo);
        else sendRange(content, request, response);
      });
      const link = `magnet:?xt=urn:btih:${formatInfoHash(content.info.infoHash)}&xs=${url}x.torrent&ws=${url}`;
      const download = await peer.get(link);
      await download.completed();
      assert.deepEqual(download.warnings, []);
      assert.ok((await readFile(path('downloads', 'content'))).equals(content.bytes));
      await peer.remove(download.sha1, { deleteFiles: true });
    });

    test('warns of web seeds and torrent URLs that it does not use', async () => {
      const warningsOf = async (text: string) => (await peer.get(text, { paused: true })).warnings.join();
      const urls = (count: number) => Array.from({ length: count }, (_, i) => `${UNKNOWN_HOST_URL}${i}`);
      const link = `magnet:?xt=urn:btih:${UNKNOWN}&xs=${urls(MAX_TORRENT_URLS + 2).join('&xs=')}`;
      assert.match(await warningsOf(link), /^only the first 10 xs= .* ignoring the last 2$/);
      assert.match(await warningsOf(`magnet:?xt=urn:btih:${UNKNOWN}&ws=${UNKNOWN_HOST_URL}`), /has 1 more web seed/);
      await peer.remove(UNKNOWN);
      const { metainfo, info } = withWebSeeds(
        testContent([{ path: [], length: 9 }], { pieceLength: 16_384 }),
        ...urls(MAX_WEB_SEEDS + 3),
      );
      await writeFile(path('many.torrent'), metainfo);
      assert.match(await warningsOf(path('many.torrent')), /^only the first 5000 web seeds .* ignoring the last 3$/);
      await peer.remove(formatInfoHash(info.infoHash));
    });

    test('offers a content to a machine, which reports back', async () => {
      const offers: string[] = [];
      const machine = { name: 'lab-1', labels: [] };
      const service = await seeder.serve({
        uploadFolder: path('up'),
        machine,
        onOffer: ({ name }) => offers.push(name),
      });
      const { sha1 } = await peer.share(await write('own/build'));
      const delivery = await peer.offer(sha1, ['lab-1']);
      const reaches = (wanted: string) => waitFor(wanted, async () => (await delivery.machines())[0].state === wanted);
      await reaches('asked');
      await service.acceptOffer(sha1);
      await reaches('done');
      assert.deepEqual(offers, ['build']);
      await peer.remove(sha1);
      await assert.rejects(delivery.completed(), { code: 'NOT_FOUND' });
    });

    test('sends a path privately to a machine, which shows the same code', async () => {
      const pupil = await open('pupil');
      const service = await pupil.serve({ uploadFolder: path('up'), machine: { name: 'lab-2', labels: [] } });
      const file = await write('own/marks');
      await assert.rejects(peer.send(file, ['lab-2']), { code: 'NEEDS_KEY', message: /swarmkeeper keygen/ });
      const codes: string[] = [];
      const confirm = async ({ code }: CodeQuestion) => {
        await waitFor('the code there', () => service.status.codes.incoming[0]?.code === code);
        codes.push(code);
        return true;
      };
      const sent = await peer.send(relative('.', file), ['lab-2'], { confirm });
      const { sha1 } = sent;
      assert.deepEqual([sent.name, sent.size, 'magnet' in sent], ['marks', 40_000, false]);
      await waitFor('the offer', () => service.offers.length > 0);
      const [code] = codes;
      assert.equal((await sent.machines())[0].code, code);
      assert.deepEqual(
        service.offers.map((offer) => [offer.sha1, offer.code, offer.isPrivate]),
        [[sha1, code, true]],
      );
      await service.acceptOffer(sha1);
      await waitFor('the report', async () => (await sent.machines())[0].state === 'done');
      assert.deepEqual(await readFile(path('downloads', folderOfSender(hostname()), 'marks')), await readFile(file));
      for (const side of [peer, pupil]) {
        const { isPrivate, sentBy } = await side.status(sha1);
        assert.deepEqual([isPrivate, sentBy], [true, hostname()]);
        await assert.rejects(side.torrent(sha1), { code: 'PRIVATE' });
      }
      await assert.rejects(peer.offer(sha1, ['lab-2']), { code: 'NEEDS_KEY' });
      // It is the same content, so only the sender is asked again.
      const again = await peer.send(file, ['lab-2'], { confirm });
      await waitFor('the second report', async () => (await again.machines())[0].state === 'done');
      assert.deepEqual([again.sha1, service.offers], [sha1, []]);
      assert.notEqual((await peer.share(file)).sha1, sha1);
      await assert.rejects(peer.send(file, [], { confirm }), { code: 'BAD_REQUEST' });
    });

    test('updates a download in place, names what it keeps, and brings the previous version back', async () => {
      const peers = [{ host: '127.0.0.1', port: seeder.port }];
      const get = async (what: string, options: GetOptions) => await (await peer.get(what, options)).completed();
      const first = await get(await seeded('term/task'), { peers });
      await write('downloads/term/more');
      const second = await get(await seeded('term/task', 'term/more'), { peers, update: true });
      const kept = [{ path: join(first.path, 'more'), keptAs: join(first.path, 'more (yours)'), why: 'added' }];
      assert.deepEqual([second.path, second.update], [first.path, { from: first.sha1, state: 'updated', kept }]);
      await assert.rejects(peer.status(first.sha1), { code: 'NOT_FOUND' });
      assert.equal((await get('term', { previous: true })).sha1, first.sha1);
      await assert.rejects(peer.get('no term', { previous: true }), { code: 'NO_EARLIER' });
    });

    test('keeps the ID of a path through its versions, and takes it in place of a sha1', async (t) => {
      const events: PeerEvent[] = [];
      t.after(peer.on((event) => events.push(event)));
      const shared = await peer.share(await write('own/plan'));
      const sharedAgain = await peer.share(await write('own/plan'));
      const download = await peer.get(await seeded('week/task'), fromSeeder());
      await download.completed();
      const update = await peer.get(await seeded('week/task'), { ...fromSeeder(), update: true });
      assert.deepEqual([sharedAgain.id, (await update.completed()).id], [shared.id, download.id]);
      assert.equal((await peer.status(update.id)).id, download.id);
      for (const [id, sha1] of [
        [shared.id, sharedAgain.sha1],
        [download.id, update.sha1],
      ]) {
        assert.deepEqual(await peer.files(id), await peer.files(sha1));
        assert.deepEqual(await peer.torrent(id), await peer.torrent(sha1));
        const delivery = await peer.offer(id, ['nobody']);
        assert.equal((await delivery.machines())[0].name, 'nobody');
        await peer.pause(id);
        assert.equal((await peer.status(sha1)).state, 'paused');
        await waitFor('its state', () => events.some((each) => each.type === 'state' && each.content.sha1 === sha1));
        await peer.resume(id);
        await peer.remove(id);
        await waitFor('its removal', () =>
          events.some((each) => each.type === 'removed' && each.sha1 === sha1 && each.id === id),
        );
        await assert.rejects(peer.status(id), { code: 'NOT_FOUND' });
      }
    });

    test('leaves an edited download alone if it is asked for in another folder', async () => {
      const sha1 = await seeded('essay');
      await (await peer.get(sha1, fromSeeder())).completed();
      const edited = await readFile(await write('downloads/essay', 10));
      await peer.get(sha1, { ...fromSeeder(), folder: path('downloads/other'), overwrite: true });
      assert.notEqual((await peer.status(sha1)).state, 'downloading');
      await peer.remove(sha1);
      assert.deepEqual(await readFile(path('downloads/essay')), edited);
    });

    test('downloads a file from a URL under an ID, which then stands for its content', async (t) => {
      const site = await TestSite.start(t, { stops: ['hold'] });
      const events: PeerEvent[] = [];
      t.after(peer.on((event) => events.push(event)));
      const download = await peer.get(site.url('model.bin'), { sha256: site.sha256, share: true });
      const id = download.sha1;
      await waitFor('half of it', async () => (await peer.status(id)).bytesDone === site.half);
      const { state, size, web } = await peer.status(id);
      assert.deepEqual([state, size, web?.id, web?.step], ['downloading', site.bytes.length, id, 'fetching']);
      assert.equal((await peer.files(id))[0].path, 'model.bin');
      await assert.rejects(peer.torrent(id), { code: 'NOT_NOW' });
      await peer.pause(id);
      await waitFor('the pause', () => events.some((each) => each.type === 'state' && each.content.state === 'paused'));
      await peer.resume(id);

      const complete = await download.completed();
      assert.deepEqual(await readFile(complete.path), site.bytes);
      assert.deepEqual([complete.name, complete.web?.isShared], ['model.bin', true]);
      assert.equal(complete.id, download.id);
      assert.equal(complete.web?.fromServer, site.bytes.length);
      const listed = (await peer.list()).filter((each) => each.web).map(({ sha1 }) => sha1);
      assert.deepEqual(listed, [complete.sha1]);
      const isRemoved = (sha1: string) => events.some((each) => each.type === 'removed' && each.sha1 === sha1);
      await waitFor('the events', () => isRemoved(id) && events.some(({ type }) => type === 'done'));
      await peer.remove(id, { deleteFiles: true });
      await waitFor('the removal', () => isRemoved(complete.sha1));
      const done = events.flatMap((each) => (each.type === 'done' ? [[each.content.sha1, each.content.web?.id]] : []));
      assert.deepEqual(done, [[complete.sha1, id]]);
      assert.ok(!existsSync(complete.path));
    });

    test('keeps a file to itself without `share`, and refuses URLs with the same codes', async (t) => {
      const site = await TestSite.start(t);
      const events: PeerEvent[] = [];
      t.after(peer.on((event) => events.push(event)));
      const url = site.url('grades.bin');
      const download = await peer.get(`${url}?key=secret`, { headers: { Authorization: 'secret' } });
      const { sha1, isPrivate, web } = await download.completed();
      assert.deepEqual([sha1, isPrivate, web?.isShared, web?.url], [download.sha1, true, false, url]);
      assert.equal(site.requests[0].headers.authorization, 'secret');
      await waitFor('the event', () => events.some(({ type }) => type === 'done'));
      assert.doesNotMatch(JSON.stringify([events, await peer.list()]), /secret/);
      await peer.remove(sha1, { deleteFiles: true });

      const wrong = await peer.get(url, { sha256: '0'.repeat(64) });
      await assert.rejects(wrong.completed(), { code: 'PAUSED' });
      assert.equal((await peer.status(wrong.sha1)).reasonCode, 'WRONG_DIGEST');
      await peer.remove(wrong.sha1);
      await assert.rejects(peer.get(url, { headers: { Range: 'bytes=1-' } }), { code: 'BAD_REQUEST' });
      await assert.rejects(peer.get(UNKNOWN, { sha256: site.sha256 }), { code: 'BAD_REQUEST' });
      await assert.rejects(peer.get(url, { update: true }), { code: 'NOT_A_TORRENT' });
      site.answer = (_request, response) => response.writeHead(404).end();
      await assert.rejects(peer.get(url), { code: 'CANNOT_FETCH' });
    });

    test('follows, pauses, resumes and removes a feed', async () => {
      const sha1 = await seeded('release.bin');
      await mkdir(path('torrents'));
      await writeFile(path('torrents/release.torrent'), await seeder.torrent(sha1));
      const source = relative('.', path('torrents'));
      const { id, ...first } = await peer.followFeed(source, { folder: path('seeded') });
      assert.deepEqual([first.source, first.kind, first.state], [path('torrents'), 'folder', 'following']);
      await waitFor('the release', async () =>
        (await peer.list()).some((each) => each.feed && each.state === 'seeding'),
      );
      assert.deepEqual((await peer.status(sha1)).feed, { id, isRetired: false });
      const states = async () => (await peer.feeds()).map(({ state, counts }) => [state, counts.added]);
      await peer.pauseFeed(id);
      assert.deepEqual(await states(), [['paused', 1]]);
      await peer.resumeFeed(id);
      assert.deepEqual(await states(), [['following', 1]]);
      await peer.removeFeed(id);
      assert.deepEqual(await states(), []);
      assert.equal((await peer.status(sha1)).feed, undefined);
      await peer.remove(sha1);
      for (const method of ['pauseFeed', 'resumeFeed', 'removeFeed'] as const) {
        for (const unknown of [id, '../..']) await assert.rejects(peer[method](unknown), { code: 'NOT_FOUND' });
      }
      await assert.rejects(peer.followFeed(path('missing')), { code: 'BAD_FEED' });
    });

    test('refuses with the same codes', async () => {
      for (const sha1 of [UNKNOWN, 'nonsense/../..']) {
        for (const method of ['status', 'pause', 'resume', 'files', 'torrent', 'remove'] as const) {
          await assert.rejects(peer[method](sha1), { code: 'NOT_FOUND' }, method);
        }
      }
      await assert.rejects(peer.get('magnet:?xt=nonsense'), { code: 'BAD_MAGNET' });
      await assert.rejects(peer.get(path('missing.torrent')), { code: 'NO_SUCH_FILE' });
      await assert.rejects(peer.get(UNKNOWN, { saveAs: '../up' }), { code: 'BAD_NAME' });
      await assert.rejects(peer.share(path('missing')), { code: 'NOT_FOUND' });
      const signal = AbortSignal.abort();
      await assert.rejects(peer.share(await write('own/never'), { signal }), { name: 'AbortError' });
      await assert.rejects(peer.get(UNKNOWN, { signal }), { name: 'AbortError' });
    });

    test('ends every wait when it closes', async () => {
      const events: string[] = [];
      peer.on(({ type }) => events.push(type));
      const download = await peer.get(UNKNOWN);
      await Promise.all([assert.rejects(download.completed(), { code: 'CLOSED' }), peer.close(), peer.close()]);
      assert.equal(events.at(-1), 'closed');
      await assert.rejects(peer.list(), { code: 'CLOSED' });
      await assert.rejects(peer.share(path('own/never')), { code: 'CLOSED' });
      await assert.rejects(download.completed(), { code: 'CLOSED' });
    });
  });
}
