import { join } from 'node:path';
import { test } from 'node:test';
import { missingForLan } from '../network/lan.ts';
import { writeOddFolder } from '../peer/odd-folder.ts';
import { libtorrent } from './libtorrent.ts';
import { TRACKERS_ONLY } from './other-client.ts';
import { assertSame, completes, told, writes } from './outcome.ts';
import { Place } from './place.ts';
import { get, leave, share } from './swarmkeeper.ts';

test('libtorrent downloads the files of a folder with links, holes and empty folders, and seeds them', {
  skip: missingForLan() || libtorrent.missing(),
}, async (t) => {
  const place = await Place.open();
  const room = await place.room();
  const [ours, theirs, got] = ['ours', 'theirs', 'got'].map((name) => join(room, name));
  try {
    writeOddFolder(join(ours, 'lesson'));
    const { process, shared } = await share(
      t,
      place,
      'a',
      [join(ours, 'lesson')],
      '--announce',
      place.announceUrl('udp'),
    );
    const [{ sha1, magnet }] = shared;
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
