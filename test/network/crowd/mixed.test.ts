import { test } from 'node:test';
import { scaled } from '../../../src/runtime/testing/variants.ts';
import { missingLibtorrent } from '../../harness/programs.ts';
import { missingForLan } from '../lan.ts';
import { Crowd } from './crowd.ts';
import { LibtorrentPeer } from './libtorrent-peer.ts';
import { Room, verifyCopies } from './room.ts';

const skip = missingForLan() || missingLibtorrent();

/** One copy takes a second, so the sender cannot serve everybody in that time. */
const MBITS = scaled({ usual: 8, soak: 32 });
const BYTES = (MBITS / 8) * 2 ** 20;

test('a crowd that includes libtorrent finishes', { skip }, async () => {
  await using room = new Room({ receivers: 6, mbits: MBITS });
  const crowd = new Crowd(room);
  await crowd.start(room.receivers.slice(0, 5));
  const libtorrent = await LibtorrentPeer.start(room, room.receivers[5]);

  const file = room.newFile(BYTES);
  await using command = crowd.offer('share', file, { stays: true });
  const { torrent, port } = await command.printed('it shares', ({ event }) => event === 'seeding');
  await libtorrent.add(file, String(torrent));
  verifyCopies(file, [await libtorrent.download(file, [{ host: room.sender.host, port: Number(port) }])]);
  verifyCopies(file, await crowd.arrivals(file));
  await crowd.stop();
});
