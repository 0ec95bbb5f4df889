import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { padsOf } from '../../src/bittorrent/content-layout.ts';
import { readMetainfo } from '../../src/peer/store/base/local-metainfo.ts';
import { missingForLan } from '../network/lan.ts';
import { writeContent } from './contents.ts';
import { completes, writes } from './outcome.ts';
import { Place } from './place.ts';
import { rtorrent } from './rtorrent.ts';
import type { Shared } from './swarmkeeper.ts';

const VIDEO_BYTES = 2_000_000;
const skip = missingForLan() || rtorrent.missing();

test('rTorrent downloads a version with two pad files of one length', { skip }, async (t) => {
  await using place = await Place.open();
  const room = await place.room();
  const had = join(room, 'shared');
  const files = { '1/task': 15, '1/video': VIDEO_BYTES, '2/task': 15, '2/video': VIDEO_BYTES };
  const path = await writeContent(had, { name: 'lesson', files });
  const watcher = place.swarmkeeper(t, 'a', 'share', path, '--watch', '--announce', place.announceUrl('udp'));
  const versionOf = (size: number) =>
    watcher.until(`a version has ${size} bytes`, () =>
      watcher.jsonLines.find((line) => line.event === 'published' && line.size === size),
    );
  await versionOf(2 * VIDEO_BYTES + 30);
  await Promise.all(['1/task', '2/task'].map((task) => rm(join(path, task))));
  const { sha1, torrent } = (await versionOf(2 * VIDEO_BYTES)) as unknown as Shared;
  const { info } = readMetainfo(await readFile(torrent));
  const padLengths = padsOf(info).map((index) => info.files.lengthOf(index));
  assert.deepEqual(padLengths, [15, 15]);

  const client = await rtorrent.start(await place.seat(t, 'g'), {});
  const folder = join(room, 'fetched');
  await client.add({ sha1, source: { torrent }, folder });
  await completes(client, [{ sha1 }]);
  // It writes pad files like any others.
  await writes(had, folder, { ownFiles: /\.pad\// });
});
