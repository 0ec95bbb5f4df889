import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { missingForLan } from '../network/lan.ts';
import { aria2 } from './aria2.ts';
import { newContents, newSmallContents, writeContent } from './contents.ts';
import { libtorrent } from './libtorrent.ts';
import { type AdjustableProgram, TRACKERS_ONLY } from './other-client.ts';
import { assertSame, completes, told, writes } from './outcome.ts';
import { Place, type Protocol } from './place.ts';
import { get, leave, share } from './swarmkeeper.ts';
import { makeTorrents } from './torrents.ts';
import { transmission } from './transmission.ts';

const PROGRAMS: readonly AdjustableProgram[] = [transmission, aria2, libtorrent];
/** Maximum number of tests at a time. They mostly wait for the clients' timers. */
const CONCURRENCY = 8;

/** What the leecher gets to start the download, and the protocol that both use with the tracker. */
interface Way {
  readonly name: string;
  readonly by: 'torrent' | 'magnet';
  readonly protocol: Protocol;
}

const BY_TORRENT: Way = { name: 'torrent files and a UDP tracker', by: 'torrent', protocol: 'udp' };
const BY_MAGNET: Way = { name: 'magnet links and an HTTP tracker', by: 'magnet', protocol: 'http' };

/** In CI, each program has each way in one direction. every-client.test.ts has both kinds of source in both directions. */
const TRANSFERS = [
  { program: transmission, fromShare: BY_TORRENT, toGet: BY_MAGNET },
  { program: aria2, fromShare: BY_MAGNET, toGet: BY_TORRENT },
  { program: libtorrent, fromShare: BY_TORRENT, toGet: BY_MAGNET },
].flatMap((usual) => [usual, ...inSoak({ ...usual, fromShare: usual.toGet, toGet: usual.fromShare })]);

describe('files and folders of all shapes', { skip: missingForLan(), concurrency: CONCURRENCY }, () => {
  let place: Place;
  before(async () => {
    place = await Place.open();
  });
  after(() => place?.[Symbol.asyncDispose]());

  for (const { program, fromShare, toGet } of TRANSFERS) {
    test(`${program.name} downloads them from a share, with ${fromShare.name}`, {
      skip: program.missing(),
    }, async (t) => {
      const room = await place.room();
      const paths = await Promise.all(newContents().map((content) => writeContent(join(room, 'shared'), content)));
      const sharing = await share(t, place, 'a', paths, '--announce', place.announceUrl(fromShare.protocol));
      const client = await program.start(await place.seat(t, 'b'), TRACKERS_ONLY);
      const folder = join(room, 'fetched');
      for (const { sha1, torrent, magnet } of sharing.shared) {
        await client.add({ sha1, source: fromShare.by === 'torrent' ? { torrent } : { magnet }, folder });
      }
      await completes(client, sharing.shared);
      await writes(join(room, 'shared'), folder, program);
      await told(place, sharing.shared, { seeders: 2, leechers: 0, completed: 1 });
      await leave(sharing.process);
    });

    test(`a get downloads them from ${program.name}, with ${toGet.name}`, {
      skip: program.missing() || libtorrent.missing(),
    }, async (t) => {
      const room = await place.room();
      const folder = join(room, 'shared');
      const client = await program.start(await place.seat(t, 'c'), TRACKERS_ONLY);
      const paths = await Promise.all(newContents().map((content) => writeContent(folder, content)));
      const trackers = [place.announceUrl(toGet.protocol)];
      const torrents = await makeTorrents(paths, { folder: room, trackers });
      for (const { sha1, torrent } of torrents) await client.add({ sha1, source: { torrent }, folder });
      await completes(client, torrents);
      await told(place, torrents, { seeders: 1, leechers: 0, completed: 0 });
      const target = join(room, 'got');
      const what = torrents.map((each) => each[toGet.by]);
      const getting = get(t, place, 'd', target, what, ...place.noCluster);
      await getting.done();
      await assertSame(folder, target, { ownFiles: program.ownFiles });
      await told(place, torrents, { seeders: 2, leechers: 0, completed: 1 });
      await leave(getting.process);
    });
  }

  for (const program of PROGRAMS) {
    test(`a share that starts later finds the waiting ${program.name}`, { skip: program.missing() }, async (t) => {
      const room = await place.room();
      const paths = await Promise.all(newSmallContents().map((content) => writeContent(join(room, 'shared'), content)));
      const url = ['--announce', place.announceUrl('udp')];
      const first = await share(t, place, 'a', paths, ...url);
      await leave(first.process);
      const client = await program.start(await place.seat(t, 'b'), TRACKERS_ONLY);
      const folder = join(room, 'fetched');
      for (const { sha1, torrent } of first.shared) await client.add({ sha1, source: { torrent }, folder });
      await told(place, first.shared, { seeders: 0, leechers: 1, completed: 0 });
      // The client's next announce is half an hour away, so the share must connect to it.
      const second = await share(t, place, 'a', paths, ...url);
      await completes(client, first.shared);
      await writes(join(room, 'shared'), folder, program);
      await leave(second.process);
    });
  }

  test('aria2 gets the metadata of magnet links from a get that has no data yet', {
    skip: aria2.missing(),
  }, async (t) => {
    const room = await place.room();
    const paths = await Promise.all(newSmallContents().map((content) => writeContent(join(room, 'shared'), content)));
    const url = ['--announce', place.announceUrl('http')];
    const torrents = ['--torrents', join(room, 'torrents')];
    const first = await share(t, place, 'a', paths, ...url, ...torrents);
    await leave(first.process);
    const files = first.shared.map(({ torrent }) => torrent);
    const getting = get(t, place, 'e', join(room, 'got'), files);
    await told(place, first.shared, { seeders: 0, leechers: 1, completed: 0 });
    const client = await aria2.start(await place.seat(t, 'f'), TRACKERS_ONLY);
    const folder = join(room, 'fetched');
    for (const { sha1, magnet } of first.shared) await client.add({ sha1, source: { magnet }, folder });
    await told(place, first.shared, { seeders: 0, leechers: 2, completed: 0 });
    const second = await share(t, place, 'a', paths, ...url, ...torrents);
    await completes(client, first.shared);
    await writes(join(room, 'shared'), folder, aria2);
    await getting.done();
    await assertSame(join(room, 'shared'), join(room, 'got'));
    await told(place, first.shared, { seeders: 3, leechers: 0, completed: 2 });
    await leave(second.process);
  });
});
