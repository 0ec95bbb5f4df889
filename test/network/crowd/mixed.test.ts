import { test } from 'node:test';
import { scaled } from '../../../src/runtime/testing/variants.ts';
import { missingLibtorrent } from '../../harness/programs.ts';
import { programOf, releaseOf } from '../../upgrades/releases.ts';
import { missingForLan } from '../lan.ts';
import { Crowd, VERBS } from './crowd.ts';
import { LibtorrentPeer } from './libtorrent-peer.ts';
import { Room, verifyCopies } from './room.ts';

const skip = missingForLan() || missingLibtorrent();

/** One copy takes a second, so the sender cannot serve everybody in that time. */
const MBITS = scaled({ usual: 8, soak: 32 });
const BYTES = (MBITS / 8) * 2 ** 20;

test('a crowd that includes peers of 0.4.0 finishes', { skip }, async (t) => {
  const old = await programOf(releaseOf('0.4.0'));
  await using room = new Room({ receivers: 6, mbits: MBITS });
  const crowd = new Crowd(room);
  await crowd.start(room.receivers.slice(0, 2), old);
  await crowd.start(room.receivers.slice(2, 5));
  const libtorrent = await LibtorrentPeer.start(room, room.receivers[5]);

  await t.test('a share that libtorrent joins', async () => {
    const file = room.newFile(BYTES);
    await using command = crowd.offer('share', file, { stays: true });
    const { torrent, port } = await command.printed('it shares', ({ event }) => event === 'seeding');
    await libtorrent.add(file, String(torrent));
    verifyCopies(file, [await libtorrent.download(file, [{ host: room.sender.host, port: Number(port) }])]);
    verifyCopies(file, await crowd.arrivals(file));
  });

  await t.test('a send', async () => {
    const file = room.newFile(BYTES);
    const arrivals = await crowd.handOut('send', file);
    verifyCopies(file, arrivals);
  });

  for (const verb of VERBS) {
    await t.test(`a ${verb} by 0.4.0`, async () => {
      const file = room.newFile(BYTES);
      const arrivals = await crowd.handOut(verb, file, { program: old });
      verifyCopies(file, arrivals);
    });
  }

  await crowd.stop();
});
