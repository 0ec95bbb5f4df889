import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingForLan } from '../network/lan.ts';
import { type Content, file, writeContent } from './contents.ts';
import { type LibtorrentClient, libtorrent, startLibtorrent } from './libtorrent.ts';
import { TRACKERS_ONLY } from './other-client.ts';
import { assertSame, completes, told, writes } from './outcome.ts';
import { Place, type Protocol } from './place.ts';
import { get, leave, PATIENCE_MS, share } from './swarmkeeper.ts';
import { makeTorrents } from './torrents.ts';

const KIB = 1024;
/** The transfer takes 16 seconds, so that the test can inspect the connections even if a process stalls. */
const SLOW_BYTES = 400 * KIB;
const SLOW_RATE = 25 * KIB;
/** libtorrent's setting to use nothing but uTP. */
const NO_TCP = { enable_incoming_tcp: false, enable_outgoing_tcp: false };

// The tests mostly wait for the timers of other clients, such as libtorrent's minute between PEX messages.
describe('the peer protocol', { skip: missingForLan(), concurrency: true }, () => {
  let place: Place;
  before(async () => {
    place = await Place.open();
  });
  after(() => place?.[Symbol.asyncDispose]());

  test('libtorrent connects over uTP without encryption, with the fast extension', {
    skip: libtorrent.missing(),
  }, async (t) => {
    const room = await place.room();
    const path = await writeContent(join(room, 'shared'), file('default settings', SLOW_BYTES));
    const rate = ['--upload-rate', String(SLOW_RATE / KIB)];
    const sharing = await share(t, place, 'a', [path], '--announce', place.announceUrl('udp'), ...rate);
    const [{ sha1, torrent }] = sharing.shared;
    // The share connects to libtorrent if that stalls, and would prefer TCP.
    const settings = { peer_log: true, enable_incoming_tcp: false };
    const client = await startLibtorrent(await place.seat(t, 'b'), { ...TRACKERS_ONLY, utp: true }, settings);
    const folder = join(room, 'fetched');
    const startedMs = performance.now();
    await client.add({ sha1, source: { torrent }, folder });
    const peer = await client.process.until(
      'it is connected to the share',
      async () =>
        (await client.peers(sha1)).find(({ host, flags }) => host === place.address('a') && hasShakenHands(flags)),
      PATIENCE_MS,
    );
    t.diagnostic(`connected after ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`);
    assert.equal(peer.utp, true);
    assert.ok(!peer.flags.includes('rc4_encrypted'), String(peer.flags));
    await completes(client, [{ sha1 }]);
    await writes(join(room, 'shared'), folder);
    // The only seeder first says that it has nothing, and then announces its pieces.
    await hears(client, ['HAVE_NONE', 'EXTENDED_HANDSHAKE']);
    await client.process[Symbol.asyncDispose]();

    // Once it has sent a whole copy, it says that it is complete.
    const later = await startLibtorrent(await place.seat(t, 'g'), TRACKERS_ONLY, { peer_log: true });
    await later.add({ sha1, source: { torrent }, folder: join(room, 'later') });
    await hears(later, ['HAVE_ALL', 'ALLOWED_FAST', 'EXTENDED_HANDSHAKE']);
    await later.process.until('it knows that the share only uploads', async () =>
      (await later.peers(sha1)).some(({ host, flags }) => host === place.address('a') && flags.includes('upload_only')),
    );
    await leave(sharing.process);
  });

  test('libtorrent and our peer report that the connection is encrypted', { skip: libtorrent.missing() }, async (t) => {
    const room = await place.room();
    const path = await writeContent(join(room, 'shared'), file('slow.bin', 1_000_000));
    const args = ['--announce', place.announceUrl('udp'), '--upload-rate', '50', '--encryption', 'require'];
    const sharing = await share(t, place, 'e', [path], ...args);
    const [{ sha1, torrent }] = sharing.shared;
    const client = (await libtorrent.start(await place.seat(t, 'f'), TRACKERS_ONLY)) as LibtorrentClient;
    await client.add({ sha1, source: { torrent }, folder: join(room, 'fetched') });
    const flags = await client.process.until('it is connected', async () => {
      const [peer] = await client.peers(sha1);
      return peer !== undefined && hasShakenHands(peer.flags) ? peer.flags : undefined;
    });
    assert.ok(flags.includes('rc4_encrypted'), String(flags));
    await sharing.process.until('the share reports it', () =>
      sharing.process.jsonLines.some(({ event, encryptedPeers }) => event === 'sharing' && encryptedPeers === 1),
    );
    await leave(sharing.process);
  });

  test('a share with default settings serves a client that has no TCP, and says how it is connected', {
    skip: libtorrent.missing(),
  }, async (t) => {
    const room = await place.room();
    const path = await writeContent(join(room, 'shared'), file('without TCP', 1024 * KIB));
    const rate = ['--upload-rate', '300'];
    const sharing = await share(t, place, 'e', [path], '--announce', place.announceUrl('udp'), ...rate);
    const [{ sha1, torrent }] = sharing.shared;
    const client = await startLibtorrent(await place.seat(t, 'f'), { utp: true }, NO_TCP);
    await client.add({ sha1, source: { torrent }, folder: join(room, 'fetched') });
    await sharing.process.until(
      'it reports a peer over uTP',
      () => sharing.process.jsonLines.some(({ event, utpPeers }) => event === 'sharing' && utpPeers === 1),
      PATIENCE_MS,
    );
    assert.ok((await client.peers(sha1)).every(({ utp }) => utp));
    await completes(client, [{ sha1 }]);
    await writes(join(room, 'shared'), join(room, 'fetched'));
    await leave(sharing.process);
  });

  for (const isPrivate of [false, true]) {
    const what = isPrivate ? 'do not exchange the peers of a private torrent' : 'exchange peers';
    test(`our peers and libtorrent ${what} by PEX`, { skip: libtorrent.missing() }, async (t) => {
      // A chain of peers: a seeder, a get that knows it, libtorrent that knows the get, and a get that knows libtorrent.
      const room = await place.room();
      const content: Content = file(`by PEX ${isPrivate}`, 3 * 1024 * KIB);
      const made = await makeTorrents([await writeContent(join(room, 'shared'), content)], {
        folder: room,
        trackers: [],
        isPrivate,
      });
      const [{ sha1, torrent }] = made;
      const seat = await place.seat(t, 'a');
      // Slow, because peers tell each other only of connections that still exist, and seeders close theirs.
      const seeder = await startLibtorrent(seat, { ...TRACKERS_ONLY, uploadRate: 128 * KIB });
      await seeder.add({ sha1, source: { torrent }, folder: join(room, 'shared') });
      await completes(seeder, made);
      const knows = (host: string, port: number) => ['--peer', `${host}:${port}`, ...place.noCluster];
      const { port } = await place.seat(t, 'b');
      const first = get(t, place, 'b', join(room, 'b'), [torrent], '--port', `${port}`, ...knows(seat.host, seat.port));
      await first.connects(1);
      const middleSeat = await place.seat(t, 'c');
      const middle = await startLibtorrent(middleSeat, TRACKERS_ONLY);
      await middle.add({ sha1, source: { torrent }, folder: join(room, 'c') });
      await middle.connect(sha1, place.address('b'), port);
      const heard = async () => (await middle.peers(sha1)).filter(({ sources }) => sources.includes('pex'));
      if (!isPrivate)
        await waitFor('libtorrent to learn about the seeder', async () => (await heard()).length > 0, PATIENCE_MS);
      const slowly = ['--download-rate', '400'];
      const last = get(
        t,
        place,
        'd',
        join(room, 'd'),
        [torrent],
        ...slowly,
        ...knows(middleSeat.host, middleSeat.port),
      );
      if (!isPrivate) await last.connects(2);
      await Promise.all([first.done(), last.done(), completes(middle, made)]);
      if (isPrivate) {
        assert.deepEqual(await heard(), []);
        assert.ok(last.mostPeers <= 1, `it was connected to ${last.mostPeers} peers`);
      }
      await writes(join(room, 'shared'), join(room, 'c'));
      for (const each of ['b', 'd']) await assertSame(join(room, 'shared'), join(room, each));
    });
  }

  for (const protocol of ['udp', 'http'] as const satisfies readonly Protocol[]) {
    const by = protocol.toUpperCase();
    test(`peers that announce by multicast find libtorrent, which announces to the tracker by ${by}`, {
      skip: libtorrent.missing(),
    }, async (t) => {
      const room = await place.room();
      const ours = await writeContent(join(room, 'ours'), file(`ours ${by}`, SLOW_BYTES));
      const theirs = await writeContent(join(room, 'theirs'), file(`theirs ${by}`, SLOW_BYTES));
      // The torrent of the share has no tracker, and the get knows only a sha1.
      const sharing = await share(t, place, 'e', [ours]);
      const [shared] = sharing.shared;
      const trackers = [place.announceUrl(protocol)];
      const [made] = await makeTorrents([theirs], { folder: room, trackers });
      const client = await libtorrent.start(await place.seat(t, 'f'), TRACKERS_ONLY);
      await client.add({ sha1: made.sha1, source: { torrent: made.torrent }, folder: join(room, 'theirs') });
      const magnet = `${shared.magnet}&tr=${encodeURIComponent(trackers[0])}`;
      await client.add({ sha1: shared.sha1, source: { magnet }, folder: join(room, 'fetched') });
      const getting = get(t, place, 'd', join(room, 'got'), [made.sha1]);
      await Promise.all([getting.done(), completes(client, [shared])]);
      await writes(join(room, 'ours'), join(room, 'fetched'));
      await assertSame(join(room, 'theirs'), join(room, 'got'));
      await told(place, [made, shared], { seeders: 2, leechers: 0, completed: 1 });
      for (const { process } of [sharing, getting]) await leave(process);
    });
  }
});

/** Waits until the client has logged these messages. */
async function hears(client: LibtorrentClient, messages: readonly string[]): Promise<void> {
  for (const message of messages) {
    await client.process.until(`it logs ${message}`, () => client.wire.some((line) => line.includes(message)));
  }
}

/** @param flags of a peer of libtorrent */
function hasShakenHands(flags: readonly string[]): boolean {
  return flags.includes('supports_extensions') && !flags.includes('handshake');
}
