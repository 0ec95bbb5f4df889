import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { Stage } from './stage.ts';

let cluster: TestCluster;
before(async () => {
  cluster = await startCluster({ instances: 1 });
});
after(() => cluster[Symbol.asyncDispose]());

test('`get --files` downloads only the files that match, and `get` without it gets the others', async (t) => {
  const stage = await Stage.open(t, cluster);
  for (const name of ['film.mkv', 'subs/en.srt', 'extras/long.mkv']) await stage.write(`all/${name}`, 100_000);
  symlinkSync('film.mkv', stage.path('all/latest'));
  await stage.share(stage.path('all'));
  const get = (...files: string[]) =>
    stage.run('get', 'all', '-o', stage.path('here'), '--no-seed', '--files', ...files).ended();
  const assertRefused = async () => {
    const nothing = await get('*.avi');
    assert.equal(nothing.code, 1);
    assert.match(nothing.stderr, /all has no file that matches \*\.avi/);
  };
  await assertRefused();
  const some = await get('film.*', 'latest', 'subs');
  assert.equal(some.code, 0);
  assert.deepEqual(some.stderr.match(/all has no file that matches [^;]*/g), ['all has no file that matches latest']);
  await stage.assertSame('all/film.mkv', 'here/all/film.mkv');
  await stage.assertSame('all/subs', 'here/all/subs');
  const { bytes } = await stage.get('all', 'here');
  assert.equal(bytes, 300_000);
  await stage.assertSame('all', 'here/all');
  await assertRefused();
});
