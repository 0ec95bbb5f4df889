import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '../../../../../test/harness/wait-for.ts';
import { NEVER_MS, WatchingPeer } from '../testing/watching-peer.ts';

const pace = { busyMs: 200, longestQuietMs: 500, openFileMs: NEVER_MS, patienceMs: NEVER_MS };

let at: WatchingPeer;
before(async () => {
  at = await WatchingPeer.open();
});
after(() => at[Symbol.asyncDispose]());

/** Watches a folder with two files, `a` and `log`. */
async function watch(name: string, more = {}) {
  await at.write(`${name}/a`, 'a');
  await at.write(`${name}/log`, 'one');
  const watched = await at.watch(name, { pace: { ...pace, ...more } });
  const names = (path: string) =>
    waitFor(`the name ${path}`, () =>
      watched.following.state.leftOut.some((each) => each.path === path && each.reason === 'busy'),
    );
  return { ...watched, names };
}

test('a log that is opened for each line keeps its last quiet state, and the version is whole', async () => {
  const { following, publishes, names } = await watch('often', { quietMs: 200 });
  const timer = setInterval(() => appendFileSync(at.path('often/log'), '.'), 5);
  try {
    await names('log');
    await at.write('often/a', 'ab');
    await publishes('a:2 log:3');
    const content = at.peer.contents.get(following.state.sha1)!;
    await content.recheck();
    assert.equal(content.state, 'seeding');
  } finally {
    clearInterval(timer);
  }
  await waitFor('the whole log', () => following.state.leftOut.length === 0);
  await waitFor('the end of the copy', async () => (await readdir(at.hashes.copiesOf(at.path('often')))).length === 0);
});

describe('a file that is open for writing', { skip: process.platform !== 'linux' }, () => {
  test('keeps its last quiet state through a rotation and a new start', async () => {
    const { following, publishes, names } = await watch('app');
    await using log = await open(at.path('app/log'), 'a');
    await log.write('two');
    await names('log');
    await log.truncate(1);
    await at.write('app/a', 'ab');
    await publishes('a:2 log:3');
    await following.close();
    const again = await at.watch('app', { pace });
    assert.deepEqual(again.published, ['a:2 log:3']);
    await log.close();
    await again.publishes('a:2 log:1');
  });

  test('is left out and named if it never was quiet, also from the first version', async () => {
    await at.write('first/a', 'a');
    await using film = await open(at.path('first/film'), 'w');
    await film.write('half');
    const { following, published, publishes } = await at.watch('first', { pace });
    assert.deepEqual([published, following.state.leftOut], [['a:1'], [{ path: 'film', reason: 'busy' }]]);
    await film.close();
    await publishes('a:1 film:4');
  });

  test('is not left out if nothing shows what the last version had', async () => {
    await at.write('earlier/a', 'a');
    await at.write('earlier/log', 'one');
    await at.peer.paths.share(at.path('earlier'));
    await using log = await open(at.path('earlier/log'), 'a');
    await log.write('two');
    const refusal = { code: 'CHANGED', message: /log is still being written/ };
    await assert.rejects(at.watch('earlier', { pace: { ...pace, patienceMs: 1_000 } }), refusal);
  });

  for (const [name, flags, text] of [
    ['log', 'w', 'other'],
    ['db-wal', 'a', 'new'],
  ]) {
    test(`holds back the others and is named if that is the only safe way, as for ${name}`, async () => {
      const { following, published, reports } = await watch(`held-${name}`);
      await using file = await open(at.path(`held-${name}/${name}`), flags);
      await file.write(text);
      const beganMs = performance.now();
      await waitFor('a later save', () => performance.now() - beganMs > pace.busyMs);
      await at.write(`held-${name}/a`, 'ab');
      assert.match((await reports('STILL_CHANGING')).message, new RegExp(`/${name} is still being written`));
      assert.equal(published.length, 1);
      await file.close();
      await waitFor('the version', () => published.length === 2 && following.state.problem === null);
    });
  }

  test('holds back the files before it in a long copy, even after a later save', async () => {
    const { published, publishes, reports } = await watch('films', { patienceMs: 1_000, quietMs: 500 });
    await at.write('films/1', 'whole');
    // The copy takes more than one step, and its pause is shorter than the quiet time.
    await sleep(200);
    await using second = await open(at.path('films/2'), 'w');
    await second.write(Buffer.alloc(2_000_000, 1));
    // If the patience ends before the first scan, the first message names only the folder.
    const isNamed = async () => /films\/2 is still being written/.test((await reports('STILL_CHANGING')).message);
    await waitFor('the name of the file', isNamed);
    await at.write('films/a', 'ab');
    await sleep(1_000);
    await second.close();
    await publishes('1:5 2:2000000 a:2 log:3');
    assert.equal(published.length, 2);
  });
});
