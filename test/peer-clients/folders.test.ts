import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { missingForLan } from '../network/lan.ts';
import { writeOddFolder } from '../peer/odd-folder.ts';
import { libtorrent } from './libtorrent.ts';
import { TRACKERS_ONLY } from './other-client.ts';
import { assertSame, completes, told, writes } from './outcome.ts';
import { Place } from './place.ts';
import { get, leave, type Shared, share } from './swarmkeeper.ts';

test('libtorrent downloads a later version of a folder with links, holes, empty folders and pad files, and seeds it', {
  skip: missingForLan() || libtorrent.missing(),
}, async (t) => {
  const place = await Place.open();
  const room = await place.room();
  const [ours, theirs, got] = ['ours', 'theirs', 'got'].map((name) => join(room, name));
  try {
    writeOddFolder(join(ours, 'lesson'));
    const notes = ['0-note', 'x2-note'].map((name) => join(ours, 'lesson', name));
    for (const note of notes) writeFileSync(note, randomBytes(100));
    for (const name of ['x1-film', 'x3-film']) writeFileSync(join(ours, 'lesson', name), randomBytes(600_000));
    const { process } = await share(
      t,
      place,
      'a',
      [join(ours, 'lesson')],
      '--watch',
      '--announce',
      place.announceUrl('udp'),
    );
    for (const note of notes) appendFileSync(note, 'more');
    const published = await process.until('it publishes both notes', () => {
      const versions = process.jsonLines.filter(({ event }) => event === 'published');
      return versions.find(({ size }) => size === Number(versions[0].size) + 2 * 'more'.length) as Shared | undefined;
    });
    const pads = readFileSync(published.torrent, 'latin1').match(/(?<=4:\.pad\d:)100[\d-]*/g);
    assert.deepEqual(pads, ['100', '100-2']);
    const { sha1, magnet } = published;
    const shared = [published];
    const client = await libtorrent.start(await place.seat(t, 'b'), TRACKERS_ONLY);
    await client.add({ sha1, source: { magnet }, folder: theirs });
    await completes(client, shared);
    await writes(ours, theirs);
    await leave(process);
    await told(place, shared, { seeders: 1, leechers: 0, completed: 1 });

    const getting = get(t, place, 'c', got, [magnet], ...place.noCluster);
    await getting.done();
    await assertSame(ours, got);
  } finally {
    // Hooks run in the order in which they were added, and the programs must end first.
    t.after(() => place[Symbol.asyncDispose]());
  }
});
