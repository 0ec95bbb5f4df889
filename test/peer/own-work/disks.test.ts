// An ordinary user follows a folder on the disks that servers, containers and desktops have.

import assert from 'node:assert/strict';
import {
  chmodSync,
  chownSync,
  lchownSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { NOBODY } from '../../harness/other-user.ts';
import { missingPrograms } from '../../harness/programs.ts';
import type { RunningProcess } from '../../harness/running-process.ts';
import { doneOf, incompleteOf } from '../stage.ts';
import { change, readTree, touch } from './trees.ts';
import { eventsOf, interrupt, printed, run, UserStage, userStageMissing } from './user-stage.ts';

/** The changes of each version. Files and folders are replaced, added and deleted, both at the top and in `media`. */
const VERSIONS = [
  {
    a: '1',
    same: 'same',
    gone: 'gone',
    'old/deep/x': 'x',
    'media/b': '1',
    'media/gone': 'gone too',
    'media/old/y': 'y',
  },
  { a: '2', gone: null, old: null, 'new/deep/z': 'z', 'media/b': '2', 'media/gone': null, 'media/new/w': 'w' },
  { a: '3', added: 'added', 'new/deep': null, 'media/b': '3', 'media/link': '-> b', 'media/old': null },
] as const;

/** A follower tries again one second after a failure. A test that nothing happens must last longer. */
const ONE_RETRY_MS = 2_000;

function publish(stage: UserStage, number: number, more: Record<string, string> = {}): Promise<number> {
  // Publishers of the same files would find each other, and dispute them.
  const unique = number === 1 ? { unique: stage.source } : {};
  return stage.publish(() => change(stage.source, { ...VERSIONS[number - 1], ...unique, ...more }));
}

const download = async (stage: UserStage, ...args: string[]) => doneOf(await stage.get(['--no-seed', ...args]).ended());

/** Resolves when the folder has the newest version. */
async function follow(stage: UserStage): Promise<RunningProcess> {
  const follower = stage.get(['--follow']);
  await printed(follower, 'updated', { version: stage.newestVersion });
  await printed(follower, 'done');
  return follower;
}

async function assertArrives(stage: UserStage, follower: RunningProcess, version: number): Promise<void> {
  await printed(follower, 'updated', { version });
  assert.deepEqual(readTree(stage.copy), readTree(stage.source));
}

async function assertUpdatesWork(stage: UserStage): Promise<void> {
  const follower = await follow(stage);
  await assertArrives(stage, follower, await publish(stage, 2));
  const previous = readTree(stage.source);
  await assertArrives(stage, follower, await publish(stage, 3));
  await interrupt(follower);
  await download(stage, '--previous');
  assert.deepEqual(readTree(stage.copy), previous);
}

describe('a followed folder', { skip: userStageMissing, concurrency: 4 }, () => {
  const LAYOUTS: Record<string, (stage: UserStage) => unknown> = {
    'is a disk': (stage) => stage.mountDisk('out/site'),
    'is a bind mount of the same disk': (stage) => stage.bind('volume', 'out/site'),
    'lies in a folder that the user cannot write to': (stage) => chownSync(stage.path('out'), 0, 0),
    'contains another disk': (stage) => stage.mountDisk('out/site/media'),
    'contains a bind mount of the same disk': (stage) => stage.bind('volume', 'out/site/media'),
  };
  for (const [name, prepare] of Object.entries(LAYOUTS)) {
    test(`gets new versions and the previous one if it ${name}`, async (t) => {
      const stage = await UserStage.open(t);
      stage.ownFolder('out/site');
      prepare(stage);
      await publish(stage, 1);
      await assertUpdatesWork(stage);
    });
  }

  test('gets new versions and the previous one if it comes from a container image', async (t) => {
    const stage = await UserStage.open(t);
    await publish(stage, 1);
    await download(stage);
    // Without redirect_dir, a folder of the lower layer cannot be renamed.
    const layers = `lowerdir=${stage.path('out')},upperdir=${stage.ownFolder('upper')},workdir=${stage.ownFolder('work')}`;
    try {
      run('mount', '-t', 'overlay', '-o', `${layers},redirect_dir=off`, 'test', stage.path('out'));
    } catch (error) {
      return t.skip(`needs overlayfs on the disk of the temporary folder: ${error}`);
    }
    await assertUpdatesWork(stage);
  });

  const DISKS = {
    'the disk around it': 'out',
    'its own disk': 'out/site',
    'the disk of a subfolder': 'out/site/media',
  };
  for (const [name, point] of Object.entries(DISKS)) {
    test(`waits for ${name}, which is away for a while, and then at a restart`, async (t) => {
      const stage = await UserStage.open(t);
      const mountPoint = stage.path(point);
      stage.mountDisk('disk');
      stage.bind('disk', point);
      await publish(stage, 1);
      let follower = await follow(stage);
      for (const isRestarted of [false, true]) {
        if (isRestarted) await interrupt(follower);

        run('umount', '--lazy', mountPoint);
        const { mtimeMs } = statSync(mountPoint);
        const since = isRestarted ? 0 : follower.jsonLines.length;
        const news = (event: string) => follower.jsonLines.slice(since).filter((line) => line.event === event);
        const assertWaits = () => {
          assert.deepEqual(readdirSync(mountPoint), [], 'the empty mount point is filled');
          assert.equal(statSync(mountPoint).mtimeMs, mtimeMs, 'the empty mount point was written to');
          assert.deepEqual(['updated', 'done', 'recovered'].flatMap(news), []);
        };
        const reportsIt = () =>
          follower.until('it reports the disk', () => {
            assertWaits();
            for (const problem of news('problem')) assert.equal(problem.code, 'UNMOUNTED', String(problem.message));
            return news('problem').length > 0;
          });
        if (isRestarted) {
          follower = stage.get(['--follow']);
          await reportsIt();
        }
        const next = await publish(stage, stage.newestVersion + 1);
        await reportsIt();
        await sleep(ONE_RETRY_MS);
        assertWaits();

        run('mount', '--bind', stage.path('disk'), mountPoint);
        await follower.until('it catches up', () => news('updated').some(({ version }) => version === next));
        assert.deepEqual(readTree(stage.copy), readTree(stage.source));
        await follower.until('it reports that the problem is over', () => news('recovered').length > 0);
      }
    });
  }

  test('does not recover while the cause of its problem lasts', async (t) => {
    const stage = await UserStage.open(t);
    await publish(stage, 1);
    const follower = await follow(stage);
    const moved = join(stage.ownFolder('larger'), 'site');
    renameSync(stage.copy, moved);
    symlinkSync(moved, stage.copy);
    await publish(stage, 2);
    // An update may follow the link, or refuse it.
    const hasArrived = () => eventsOf(follower, 'updated').some(({ version }) => version === 2);
    await follower.until('a version or a problem', () => hasArrived() || eventsOf(follower, 'problem').length > 0);
    await sleep(ONE_RETRY_MS);
    if (hasArrived()) assert.deepEqual(readTree(moved), readTree(stage.source));
    else assert.deepEqual(eventsOf(follower, 'recovered'), []);
  });

  test('gives new files the group and the access list of their own folder', {
    skip: missingPrograms('setfacl'),
  }, async (t) => {
    const stage = await UserStage.open(t);
    const prepare = (out: string) => {
      // The user is not a member of these groups, so only the folders can give them to a file.
      for (const [path, id] of Object.entries({ site: 2_001, 'site/media': 2_002 })) {
        const folder = stage.ownFolder(join(out, path));
        run('setfacl', '--remove-all', '--default', '--modify', `user:${id}:rX`, folder);
        chownSync(folder, NOBODY, id);
        chmodSync(folder, 0o2755);
      }
      const plain = stage.ownFolder(join(out, 'site/plain'));
      run('setfacl', '--remove-all', '--remove-default', plain);
      chmodSync(plain, 0o755);
    };
    const accessIn = (out: string) => {
      const top = stage.path(join(out, 'site'));
      return Object.keys(readTree(top)).map((path) => run('env', '-C', top, 'getfacl', '--numeric', path));
    };
    prepare('out');
    await publish(stage, 1, { 'plain/c': '1' });
    const follower = await follow(stage);
    const version = await stage.publish(() => {
      change(stage.source, { ...VERSIONS[1], 'plain/c': '2', 'plain/new/v': 'v' });
      chmodSync(join(stage.source, 'media/old/y'), 0o640);
    });
    await printed(follower, 'updated', { version });

    prepare('first');
    await download(stage, '-o', stage.path('first'), '--data', stage.path('home/first'));
    assert.match(accessIn('first').join(''), /file: media\/new\/w\n.*\n# group: 2002\n.*\nuser:2002:r/);
    assert.deepEqual(accessIn('out'), accessIn('first'));
  });

  test('changes modes and times without changing a snapshot of hard links', async (t) => {
    const stage = await UserStage.open(t);
    await publish(stage, 1);
    const follower = await follow(stage);
    run('cp', '-al', stage.copy, stage.path('snapshot'));
    const snapshot = readTree(stage.path('snapshot'));
    const version = await stage.publish(() => {
      chmodSync(join(stage.source, 'a'), 0o755);
      touch(join(stage.source, 'media/b'));
    });
    await assertArrives(stage, follower, version);
    assert.deepEqual(readTree(stage.path('snapshot')), snapshot);
  });

  /** The links of two versions. The user's link `media/exit` leads outside. */
  const LINKS = {
    'new links that lead outside through a link of the user': [
      {},
      { direct: '-> media/exit/secret', leak: '-> way/exit/secret', way: '-> media' },
    ],
    'an old link that a new one connects to a link of the user': [{ leak: '-> way/exit/secret' }, { way: '-> media' }],
  };
  for (const [name, [first, second]] of Object.entries(LINKS)) {
    test(`leaves out ${name}, as a first download does`, async (t) => {
      const stage = await UserStage.open(t);
      writeFileSync(join(stage.ownFolder('outside'), 'secret'), 'secret');
      for (const out of ['out', 'first']) {
        const exit = join(stage.ownFolder(`${out}/site/media`), 'exit');
        symlinkSync(stage.path('outside'), exit);
        lchownSync(exit, NOBODY, NOBODY);
      }
      await publish(stage, 1, first);
      const follower = await follow(stage);
      const version = await publish(stage, 2, second);
      const { notCopied } = await printed(follower, 'updated', { version });

      const elsewhere = ['-o', stage.path('first'), '--data', stage.path('home/first')];
      const fresh = incompleteOf(await stage.get(['--no-seed', ...elsewhere]).ended());
      const expected = readTree(stage.path('first/site'));
      assert.equal(expected.leak, undefined);
      assert.deepEqual(readTree(stage.copy), expected);
      assert.match(JSON.stringify(notCopied ?? null), /leak/);
      assert.partialDeepStrictEqual(fresh, { notCopied });
    });
  }
});

describe('following a single file', { skip: userStageMissing, concurrency: true }, () => {
  const OBSTACLES: Record<string, readonly [(stage: UserStage) => unknown, RegExp]> = {
    'lies in a folder that the user cannot write to': [
      (stage) => chownSync(stage.path('out'), 0, 0),
      /writ|permission/i,
    ],
    'is a bind mount': [({ copy }) => run('mount', '--bind', copy, copy), /mount/i],
  };
  for (const [name, [prepare, cause]] of Object.entries(OBSTACLES)) {
    test(`is refused at the start if it ${name}`, async (t) => {
      const stage = await UserStage.open(t);
      await stage.publish(() => writeFileSync(stage.source, name));
      await download(stage);
      prepare(stage);
      const follower = stage.get(['--follow']);
      await follower.until('it refuses', () => {
        assert.deepEqual(eventsOf(follower, 'updated', 'done'), [], 'it has begun to follow');
        return !follower.running;
      });
      assert.equal((await follower.ended()).code, 1);
      const message = String(eventsOf(follower, 'error').at(0)?.message);
      assert.match(message, cause);
      assert.ok(message.includes(stage.path('out')), message);
      assert.equal(readFileSync(stage.copy, 'utf8'), name);
    });
  }
});
