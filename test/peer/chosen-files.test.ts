import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { doneOf, Stage } from './stage.ts';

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

test('`get --files` names the links whose targets it leaves out, until these are chosen too', async (t) => {
  const stage = await Stage.open(t, cluster);
  await stage.write('hub/model/config', 100);
  await stage.write('hub/store/11', 1_000_000);
  symlinkSync('../store/11', stage.path('hub/model/blob'));
  symlinkSync('blob', stage.path('hub/model/weights'));
  await stage.share(stage.path('hub'));
  const get = (...files: string[]) =>
    stage.run('get', 'hub', '-o', stage.path('here'), '--no-seed', '--files', ...files).ended();
  for (const _ of [1, 2]) {
    const ended = await get('model');
    assert.match(ended.stderr, /lack their targets: model\/blob, model\/weights; --files leaves out store\/11\n/);
    const notCopied = [{ what: 'link', count: 2, paths: ['model/blob', 'model/weights'], targets: ['store/11'] }];
    assert.partialDeepStrictEqual(doneOf(ended), { notCopied });
  }
  assert.ok(!('notCopied' in doneOf(await get('model', 'store/11'))));
});
