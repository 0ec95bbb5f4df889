import assert from 'node:assert/strict';
import { appendFile, open, readdir } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { WatcherTime } from '../testing/watcher-time.ts';
import { NEVER_MS, WatchingPeer } from '../testing/watching-peer.ts';
import { WATCH_PACE } from './watch-pace.ts';

const pace = { busyMs: 1_000, openFileMs: NEVER_MS, stillChangingMs: NEVER_MS };

let at: WatchingPeer;
before(async () => {
  at = await WatchingPeer.open();
});
after(() => at[Symbol.asyncDispose]());

/** Watches a folder with two files, `a` and `log`. */
async function watch(name: string, more = {}) {
  await at.write(`${name}/a`, 'a');
  await at.write(`${name}/log`, 'one');
  const time = new WatcherTime();
  const watched = await at.watch(name, { time, pace: { ...pace, ...more } });
  const names = (path: string) =>
    time.passUntil(`the name ${path}`, () =>
      watched.following.status.leftOut.some((each) => each.path === path && each.reason === 'busy'),
    );
  return { ...watched, time, names };
}

test('a log that is opened for each line keeps its last quiet state, and the version is whole', async () => {
  const { following, published, time } = await watch('often');
  const logLines = async (count: number) => {
    for (let line = 0; line < count; line++) {
      await appendFile(at.path('often/log'), '.');
      await time.pass(WATCH_PACE.quietMs / 2);
    }
  };
  await logLines(12);
  assert.deepEqual(following.status.leftOut, [{ path: 'log', reason: 'busy' }]);
  await at.write('often/a', 'ab');
  await logLines(4);
  assert.equal(published.at(-1), 'a:2 log:3');
  const content = at.peer.contents.get(following.status.sha1)!;
  await content.recheck();
  assert.equal(content.state, 'seeding');
  await time.passUntil('the whole log', () => following.status.leftOut.length === 0);
  await waitFor('the end of the copy', async () => (await readdir(at.hashes.copiesOf(at.path('often')))).length === 0);
});

test('a folder that keeps getting new files says so', async () => {
  const { following, time } = await watch('growing', { stillChangingMs: 500 });
  for (let count = 0; count < 10; count++) {
    await at.write(`growing/${count}`, 'new');
    await time.pass(WATCH_PACE.quietMs / 2);
  }
  assert.match(following.status.problem!.message, /growing keeps changing/);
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
    await following.end();
    const again = await at.watch('app', { pace, time: new WatcherTime() });
    assert.deepEqual(again.published, ['a:2 log:3']);
    await log.close();
    await again.publishes('a:2 log:1');
  });

  test('is left out and named if it never was quiet, also from the first version', async () => {
    await at.write('first/a', 'a');
    await using film = await open(at.path('first/film'), 'w');
    await film.write('half');
    const { following, published, publishes } = await at.watch('first', { pace, time: new WatcherTime() });
    assert.deepEqual([published, following.status.leftOut], [['a:1'], [{ path: 'film', reason: 'busy' }]]);
    await film.close();
    await publishes('a:1 film:4');
  });

  for (const [kind, busyMs] of Object.entries({ brief: NEVER_MS, lasting: 500 })) {
    test(`is hashed only once if it is closed just before a scan, after ${kind} changes`, async () => {
      const { published, time } = await watch(kind, { busyMs });
      await using log = await open(at.path(`${kind}/log`), 'a');
      await log.write('two');
      await time.pass(WATCH_PACE.quietMs);
      await time.pass(WATCH_PACE.quietMs - 100);
      time.scansAtMs = Date.now();
      await log.write('end');
      await log.close();
      await time.pass(100);
      time.scansAtMs = undefined;
      await time.pass(3 * WATCH_PACE.longestQuietMs);
      assert.deepEqual(
        published.filter((files) => files !== 'a:1 log:3'),
        ['a:1 log:9'],
      );
    });
  }

  test('is not left out if nothing shows what the last version had', async () => {
    await at.write('earlier/a', 'a');
    await at.write('earlier/log', 'one');
    await at.peer.paths.share(at.path('earlier'));
    await using log = await open(at.path('earlier/log'), 'a');
    await log.write('two');
    const refusal = { code: 'CHANGED', message: /log is still being written/ };
    await assert.rejects(
      at.watch('earlier', { time: new WatcherTime(), pace: { ...pace, stillChangingMs: 1_000 } }),
      refusal,
    );
  });

  for (const [name, flags, text] of [
    ['log', 'w', 'other'],
    ['db-wal', 'a', 'new'],
  ]) {
    test(`holds back the others and is named if that is the only safe way, as for ${name}`, async () => {
      const { following, published, reports, time } = await watch(`held-${name}`);
      await using file = await open(at.path(`held-${name}/${name}`), flags);
      await file.write(text);
      await time.pass(pace.busyMs);
      await at.write(`held-${name}/a`, 'ab');
      assert.match((await reports('STILL_CHANGING')).message, new RegExp(`/${name} is still being written`));
      assert.equal(published.length, 1);
      await file.close();
      await time.passUntil('the version', () => published.length === 2 && following.status.problem === null);
    });
  }

  test('holds back the files before it in a long copy, even after a later save', async () => {
    // `stillChangingMs` passes before the first scan.
    const { published, publishes, reports, time } = await watch('films', { stillChangingMs: 300, quietMs: 500 });
    await at.write('films/1', 'whole');
    // The copy takes more than one step, and its pause is shorter than the quiet time.
    await time.pass(200);
    await using second = await open(at.path('films/2'), 'w');
    await second.write(Buffer.alloc(2_000_000, 1));
    assert.match((await reports('STILL_CHANGING')).message, /films\/2 is still being written/);
    await at.write('films/a', 'ab');
    await time.pass(2 * WATCH_PACE.longestQuietMs);
    await second.close();
    await publishes('1:5 2:2000000 a:2 log:3');
    assert.equal(published.length, 2);
  });
});
