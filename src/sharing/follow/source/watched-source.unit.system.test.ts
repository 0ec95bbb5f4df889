import assert from 'node:assert/strict';
import { watch } from 'node:fs';
import { mkdir, open, rename, rm, symlink } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { WatcherTime } from '../testing/watcher-time.ts';
import { NEVER_MS, WatchingPeer } from '../testing/watching-peer.ts';

let at: WatchingPeer;
before(async () => {
  at = await WatchingPeer.open();
});
after(() => at[Symbol.asyncDispose]());

test('publishes edits, new folders and deletions under rising numbers', async () => {
  await at.write('lesson/task', 'a');
  const { following, publishes } = await at.watch('lesson');
  assert.equal(following.status.version, 1);
  await at.write('lesson/task', 'ab');
  await publishes('task:2');
  await at.write('lesson/new/deep/file', 'a');
  await publishes('new/deep/file:1 task:2');
  await at.write('lesson/new/deep/file', 'abc');
  await publishes('new/deep/file:3 task:2');
  await rm(at.path('lesson/new'), { recursive: true });
  await publishes('task:2');
  assert.ok(following.status.version! >= 5);
  assert.equal(at.peer.contents.all.filter(({ name }) => name === 'lesson').length, 1);
});

test('notices a change that is made directly after the first version', async () => {
  await at.write('first/task', 'a');
  const { published, publishes } = await at.watch('first', { afterSharing: () => at.write('first/sub/late', 'ab') });
  await publishes('sub/late:2 task:1');
  assert.equal(published[0], 'task:1');
});

test('follows a file that an editor replaces by renaming', async () => {
  await at.write('notes.txt', 'a');
  const { publishes } = await at.watch('notes.txt');
  for (const text of ['ab', 'abc']) {
    await at.write('notes.txt.new', text);
    await rename(at.path('notes.txt.new'), at.path('notes.txt'));
    await publishes(`:${text.length}`);
  }
});

test('watches the new folders after the top one or its link was replaced', async () => {
  await at.write('build/sub/file', 'a');
  const build = await at.watch('build');
  await at.write('next/sub/file', 'ab');
  await rename(at.path('build'), at.path('old'));
  await rename(at.path('next'), at.path('build'));
  await build.publishes('sub/file:2');
  await at.write('build/sub/file', 'abc');
  await build.publishes('sub/file:3');

  await symlink('old', at.path('current'));
  const current = await at.watch('current');
  await at.write('release/sub/file', 'abcd');
  await symlink('release', at.path('current.new'));
  await rename(at.path('current.new'), at.path('current'));
  await current.publishes('sub/file:4');
  await at.write('release/sub/file', 'abcde');
  await current.publishes('sub/file:5');
});

test('excluded files neither cause a version nor delay one', async () => {
  await at.write('work/code', 'a');
  await at.write('work/.swarmkeeperignore', 'tmp');
  const { following, published, publishes } = await at.watch('work', { exclude: ['*.log'] });
  await using log = await open(at.path('work/run.log'), 'w');
  await log.write('line');
  await at.write('work/tmp/file', 'a');
  await at.write('work/code', 'ab');
  await publishes('.swarmkeeperignore:3 code:2');
  const count = published.length;
  await log.write('line');
  await rm(at.path('work/run.log'));
  // This change makes it scan, and leaves nothing behind but another time of the folder.
  await symlink('/', at.path('work/outside'));
  await waitFor('the scan', () => following.status.leftOut.length > 0);
  assert.deepEqual(following.status.leftOut, [{ path: 'outside', reason: 'outside-link' }]);
  assert.equal(published.length, count);
});

test('waits for a program that has a file open for writing', { skip: process.platform !== 'linux' }, async () => {
  await at.write('films/old', 'a');
  const pace = { openFileMs: NEVER_MS, busyMs: NEVER_MS, stillChangingMs: NEVER_MS };
  const { following, published, publishes } = await at.watch('films', { pace });
  await using film = await open(at.path('films/new'), 'w');
  await film.write('half');
  await using swap = await open(at.path('films/.old.swp'), 'w');
  await swap.write('s');
  await waitFor('the change', () => following.status.state === 'changing');
  // Another watcher of the folder gives up after its first wait, and so shows that there is one.
  const refused = at.watch('films', { pace: { ...pace, stillChangingMs: 0 } });
  await assert.rejects(refused, {
    code: 'CHANGED',
    message: /films\/new is still being written/,
  });
  await film.write('rest');
  await film.close();
  await publishes('.old.swp:1 new:8 old:1');
  assert.equal(published.length, 2);
});

test('never publishes a source that is gone or empty, and continues when it returns', async () => {
  await at.write('data/a', 'a');
  await at.write('data/.DS_Store', 'x');
  const { published, publishes, reports } = await at.watch('data');
  await rename(at.path('data'), at.path('away'));
  assert.match((await reports('SOURCE_GONE')).message, /data is gone; nothing is published/);
  await mkdir(at.path('data'));
  await reports('SOURCE_EMPTY');
  await rm(at.path('data'), { recursive: true });
  await at.write('away/a', 'secret');
  await symlink('away', at.path('data'));
  await waitFor('the link', async () => /link/.test((await reports('SOURCE_GONE')).message));
  await rm(at.path('data'));
  await rename(at.path('away/a'), at.path('a'));
  await rename(at.path('away'), at.path('data'));
  await reports('SOURCE_EMPTY');
  assert.equal(published.length, 1);
  await at.write('data/b', 'ab');
  await publishes('.DS_Store:1 b:2');
});

test('does not take a folder that cannot be reached for a deleted one', async () => {
  await at.write('site/page', 'a');
  await at.write('elsewhere/photo', 'a');
  await symlink('../elsewhere', at.path('site/photos'));
  const { following, publishes } = await at.watch('site', { followLinks: true });
  const withheld = () => at.peer.contents.get(following.status.sha1)?.download?.info.withheld;
  await rename(at.path('elsewhere'), at.path('moved'));
  await at.write('site/page', 'ab');
  await publishes('page:2');
  await waitFor('the version that names the folder', () => withheld()?.join() === 'photos');
  const { version } = following.status;
  await rm(at.path('site/photos'));
  await waitFor('the version that deletes it', () => following.status.version! > version!);
  assert.equal(withheld(), undefined);
});

test('finds changes by scanning if the system has no watches left, or sends no events', async () => {
  await at.write('full/file', 'a');
  const noneLeft = () => {
    throw Object.assign(new Error('System limit for number of file watchers reached'), { code: 'ENOSPC' });
  };
  const full = await at.watch('full', { watchFolder: noneLeft });
  assert.match((await full.reports('NO_EVENTS')).message, /max_user_watches/);
  await at.write('full/file', 'ab');
  await full.publishes('file:2');
  await full.following.end();

  await at.write('server/file', 'a');
  const server = await at.watch('server', {
    watchFolder: (folder) => watch(folder),
    pace: { rescanMs: 0, scanShare: 1 },
  });
  await at.write('server/file', 'ab');
  await server.publishes('file:2');
  await server.following.end();
});

test('starts again after a change during hashing', async () => {
  await at.write('busy/file', 'a');
  const late: string[] = [];
  const beforeHashing = async () => {
    for (const text of late.splice(0)) await at.write('busy/file', text);
  };
  const { published, publishes } = await at.watch('busy', { beforeHashing });
  late.push('abc');
  await at.write('busy/file', 'ab');
  await publishes('file:3');
  assert.deepEqual(published, ['file:1', 'file:3']);
});

test('shares again after an edit has stopped the content, even if the edit was undone', async () => {
  await at.write('undone/file', 'a');
  const time = new WatcherTime();
  const { following } = await at.watch('undone', { time });
  const content = at.peer.contents.get(following.status.sha1)!;
  await at.write('undone/file', 'b');
  await content.recheck();
  assert.notEqual(content.state, 'seeding');
  await at.write('undone/file', 'a');
  await time.passUntil('the content', () => content.state === 'seeding' && following.status.state === 'current');
});
