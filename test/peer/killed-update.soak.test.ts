import assert from 'node:assert/strict';
import { existsSync, watch } from 'node:fs';
import { test } from 'node:test';
import { Random } from '../../sim/random.ts';
import { workFolderOf } from '../../src/peer/folders/disk/place.ts';
import {
  changedEntries,
  readEntries,
  TestUser,
  writeEntries,
} from '../../src/peer/folders/update/testing/random-trees.ts';
import { doneOf, Stage } from './stage.ts';

const SEED = Number(process.env.SEED ?? Date.now() % 2 ** 31);
const VERSIONS = Number(process.env.VERSIONS ?? 40);

test(`updates that are killed leave one whole version, and lose nothing of the user (SEED=${SEED})`, async (t) => {
  const stage = await Stage.open(t);
  const random = new Random(SEED);
  const copy = stage.path('out/lesson');
  const work = workFolderOf({ folder: stage.path('out'), savedAs: 'lesson' });
  const user = new TestUser(copy, random);
  let [published, kills] = [changedEntries(new Map(), random, 0), 0];
  for (let number = 1; number <= VERSIONS; number++) {
    const old = published;
    published = changedEntries(old, random, number);
    writeEntries(stage.path('lesson'), published);
    const { process: share, shared } = await stage.share(stage.path('lesson'), '--no-local-discovery');
    const from = ['--peer', `127.0.0.1:${shared[0].port}`, '--no-local-discovery'];
    const update = () => stage.run('get', shared[0].sha1, '-o', stage.path('out'), '--no-seed', '--update', ...from);
    if (existsSync(work)) {
      user.touched.clear();
      for (let count = random.integer(0, 3); count > 0; count--) user.work();
      const get = update();
      // Most of the command's time is its start. The changes in the work folder lead into the switch.
      let events = random.integer(4, 30);
      const watcher = watch(work, () => --events === 0 && get.kill('SIGKILL'));
      if ((await get.ended()).code !== 0) kills++;
      watcher.close();
      const entries = readEntries(copy);
      assert.ok(user.sees(entries, old) || user.sees(entries, published), `a mixture in version ${number}`);
      if (random.chance(0.5)) user.work();
    }
    doneOf(await update().ended());
    user.check(published);
    share.kill('SIGKILL');
  }
  t.diagnostic(`${kills} kills`);
  assert.ok(kills > 0);
});
