import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { ContentsSchema } from '../../src/api/schemas.ts';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { askApi } from '../../src/cli/tracker-client/api-client.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { Stage } from './stage.ts';

test('a folder that is shared again after a change replaces the older version, but not that of a stranger', async (t) => {
  await using cluster = await startCluster();
  const stage = await Stage.open(t, cluster);
  // Every instance has the same list, also the slaves.
  const master = await cluster.master();
  const api = new TrackerApi(cluster.instances.find((each) => each !== master)!);
  const listed = async () => (await api.contents()).map(({ sha1 }) => sha1).sort();
  const lists = (...sha1s: string[]) =>
    waitFor('the list to change', async () => isDeepStrictEqual(await listed(), sha1s.sort()));
  const dataOf = (user: string) => `--data=${stage.path(`data-${user}`)}`;

  await stage.write('films/one', 500_000);
  const old = await stage.share(stage.path('films'));
  const oldSha1 = old.shared[0].sha1;
  await lists(oldSha1);
  const sharedAt = (await api.contents())[0].sharedAt!;
  assert.ok(Math.abs(Date.now() - sharedAt) < 60_000, `${sharedAt}`);
  // Somebody who has the old version keeps sharing it.
  const keeper = stage.run('get', 'films', '-o', stage.path('kept'), dataOf('keeper'));
  await keeper.until('the old version is complete', () => keeper.jsonLines.some(({ event }) => event === 'done'));
  old.process.kill('SIGINT');
  await old.process.ended();

  await stage.write('films/two', 500_000);
  const renewed = await stage.share(stage.path('films'));
  const newSha1 = renewed.shared[0].sha1;
  await lists(newSha1);
  assert.equal((await stage.get('films', 'new', dataOf('reader'))).sha1, newSha1);
  await stage.assertSame('films', 'new/films');
  await waitFor(
    'the keeper to be the only seeder of the old version',
    async () => (await api.content(parseInfoHash(oldSha1)))?.seeders === 1,
  );
  const found = await askApi(
    { host: '127.0.0.1', port: master.clientPort },
    `/api/v1/contents?search=${oldSha1.toUpperCase()}`,
    ContentsSchema,
  );
  assert.deepEqual([found.total, found.contents[0]?.sha1], [1, oldSha1]);

  renewed.process.kill('SIGINT');
  await renewed.process.ended();
  await lists(oldSha1, newSha1);
  assert.equal((await stage.get('films', 'again', dataOf('reader'))).sha1, oldSha1, 'only it has seeders');

  await stage.share(stage.path('films'));
  await stage.write('stranger/films/one', 1_000);
  const stranger = await stage.share(stage.path('stranger/films'), dataOf('stranger'));
  await lists(newSha1, stranger.shared[0].sha1);
  const asked = await stage.run('get', 'films', '-o', stage.path('asked'), dataOf('reader')).ended();
  assert.equal(asked.code, 1);
  assert.match(
    asked.stderr,
    new RegExp(
      `^ *${newSha1}  "films", 1000000 bytes, shared \\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d, 1 seeder(, shared by .+)?$`,
      'm',
    ),
  );
});
