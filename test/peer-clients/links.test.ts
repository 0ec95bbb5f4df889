import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { listEntries, makeEntries } from '../../src/peer/disk/tree/testing/disk-tree.ts';
import { missingForLan } from '../network/lan.ts';
import { libtorrent } from './libtorrent.ts';
import { TRACKERS_ONLY } from './other-client.ts';
import { completes } from './outcome.ts';
import { Place } from './place.ts';
import { get, leave } from './swarmkeeper.ts';
import { makeTorrents } from './torrents.ts';

const FILES = ['a.txt', 'lib/v1/b.so'];
const LINKS = [
  'file -> a.txt',
  'chain -> file',
  'lib/current -> v1',
  'lib/up -> ../a.txt',
  'lib/b.so -> current/b.so',
  'only/deep/link -> ../../lib',
];
const missing = missingForLan() || libtorrent.missing();

describe('symbolic links in a torrent created by libtorrent', { skip: missing, concurrency: 2 }, () => {
  let place: Place;
  before(async () => {
    place = await Place.open();
  });
  after(() => place?.[Symbol.asyncDispose]());

  for (const [format, source] of [
    ['v1', 'torrent'],
    ['hybrid', 'magnet'],
  ] as const) {
    test(`arrive or are named, and libtorrent downloads from the get (${format}, ${source})`, async (t) => {
      const room = await place.room();
      const shared = makeEntries(join(room, 'shared'), 'secret');
      const expected = listEntries(makeEntries(join(shared, format), ...FILES, ...LINKS));
      makeEntries(join(shared, format), 'out -> ../secret');
      const options = { folder: room, trackers: [place.announceUrl('udp')], format, keepsLinks: true };
      const [made] = await makeTorrents([join(shared, format)], options);
      const { sha1, torrent } = made;
      // libtorrent stops with an error at a link that it would have created differently.
      const seeded = join(room, 'seeded');
      makeEntries(join(seeded, format), ...FILES);
      const seeder = await libtorrent.start(await place.seat(t, 'a'), TRACKERS_ONLY);
      await seeder.add({ sha1, source: { torrent }, folder: seeded });
      await completes(seeder, [made]);

      const getting = get(t, place, 'b', join(room, 'got'), [made[source]], ...place.noCluster);
      const [done] = await getting.done();
      assert.deepEqual(listEntries(join(room, 'got', format)), expected);
      assert.partialDeepStrictEqual(done, { lacks: [{ what: 'link', count: 1, paths: ['out'] }] });

      await seeder.process[Symbol.asyncDispose]();
      const client = await libtorrent.start(await place.seat(t, 'c'), TRACKERS_ONLY);
      await client.add({ sha1, source: { torrent }, folder: join(room, 'theirs') });
      await completes(client, [made]);
      await leave(getting.process);
    });
  }
});
