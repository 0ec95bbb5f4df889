import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { Stage } from '../peer/stage.ts';

test('a cluster of real processes outlives its master', async (t) => {
  await using cluster = await startCluster();
  const stage = await Stage.open(t, cluster);
  const first = await cluster.master();
  // Nobody announces the film again, so the next master can know it only through replication.
  const film = { infoHash: newInfoHash(), name: 'a film', size: 7 };
  await announceContents(first.clientPort, [film]);
  await stage.write('lesson/task.txt', 100_000);
  const { shared } = await stage.share(stage.path('lesson'));

  first.process.kill('SIGKILL');
  await first.process.ended();
  const next = await cluster.master();
  const api = new TrackerApi(next);

  await t.test('the next master knows what the killed one has confirmed', async () => {
    assert.notEqual(next.clientPort, first.clientPort);
    assert.equal((await api.content(film.infoHash))?.seeders, 1);
  });

  await t.test('a peer downloads a folder, and reports that to the next master', async () => {
    // With its own data folder, it cannot copy the files from the sharer's disk.
    const get = stage.run('get', 'lesson', '-o', stage.path('copy'), '--data', stage.path('other-data'));
    await get.until('it is done', () => get.jsonLines.some(({ event }) => event === 'done'));
    await stage.assertSame('lesson', 'copy/lesson');
    const infoHash = parseInfoHash(shared[0].sha1);
    await waitFor('a second seeder', async () => (await api.content(infoHash))?.seeders === 2);
  });

  await t.test('the next master serves the pages', async () => {
    assert.match(await (await fetch(next.url)).text(), /<div id="app">/);
  });
});
