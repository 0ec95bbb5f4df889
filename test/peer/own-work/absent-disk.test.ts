// The disk of a followed folder goes away at the worst moments.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { describe, type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { FollowingStatus } from '../../../src/sharing/base/peer-control.ts';
import { change, readTree } from './trees.ts';
import { eventsOf, run, UserStage, userStageMissing } from './user-stage.ts';

/** A version takes about three seconds at this rate. */
const SLOWLY = ['--download-rate', '320'];

/** Each `list` starts a program, so a wait must not run one after the other. */
const LIST_PAUSE_MS = 700;

/** Changes every file. There are many, so that a download creates files and folders all the time. */
function publish(stage: UserStage): Promise<number> {
  const paths = Array.from({ length: 60 }, (_, at) => `${['', 'media/', `media/${at}/`][at % 3]}file-${at}`);
  const files = Object.fromEntries(paths.map((path) => [path, randomBytes(8_192).toString('hex')]));
  return stage.publish(() => change(stage.source, files));
}

function assertEqual({ source, copy }: UserStage, args: readonly string[]): void {
  if (args.includes('--atomic')) run('chmod', '-R', 'a-w', source);
  assert.deepEqual(readTree(copy), readTree(source));
}

async function openWithDisk(t: TestContext, point: string) {
  const stage = await UserStage.open(t);
  const mountPoint = stage.path(point);
  stage.mountDisk('disk');
  stage.bind('disk', point);
  await publish(stage);
  const disk = {
    unplug: () => run('umount', '--lazy', mountPoint),
    plugIn() {
      assert.deepEqual(readdirSync(mountPoint), [], 'the empty mount point is filled');
      run('mount', '--bind', stage.path('disk'), mountPoint);
    },
  };
  return { stage, disk };
}

describe('a follower waits for its disk', { skip: userStageMissing, concurrency: 3 }, () => {
  const CASES = [
    ['the first download', 'out', []],
    ['the first download', 'out/site', []],
    ['the first download', 'out', ['--atomic']],
    ['an update', 'out/site/media', []],
  ] as const;
  for (const [moment, point, args] of CASES) {
    test(`at ${[point, ...args].join(' with ')}, which goes away during ${moment}`, async (t) => {
      const { stage, disk } = await openWithDisk(t, point);
      const follower = stage.get(['--follow', ...SLOWLY, ...args]);
      const hasNewest = () => eventsOf(follower, 'updated').some(({ version }) => version === stage.newestVersion);
      if (moment === 'an update') {
        await follower.until('the first version', hasNewest);
        await publish(stage);
      }
      const staged = () => readdirSync(stage.path('disk'), { recursive: true }).length;
      const before = staged();
      await follower.until('some files', () => staged() > before + 15);
      disk.unplug();
      await follower.until('it reports the disk', () => eventsOf(follower, 'problem').at(-1)?.code === 'UNMOUNTED');
      disk.plugIn();
      await follower.until('the newest version', hasNewest);
      assertEqual(stage, args);
    });
  }

  test('although no version comes, and its files cannot be deleted meanwhile', async (t) => {
    const { stage, disk } = await openWithDisk(t, 'out');
    const peer = await stage.peer();
    assert.equal((await stage.get(['--follow', '--background']).ended()).code, 0);
    await peer.until('the first version', () => eventsOf(peer, 'updated').length > 0);
    disk.unplug();
    const refused = await stage.command(['remove', 'site', '--delete-files']).ended();
    assert.deepEqual([refused.code, /is not mounted/.test(refused.stderr)], [1, true]);
    await peer.until('it reports the disk', () => eventsOf(peer, 'problem').at(-1)?.code === 'UNMOUNTED');
    assert.deepEqual(eventsOf(peer, 'recovered'), []);
    disk.plugIn();
    await peer.until('it recovers', () => eventsOf(peer, 'recovered').length > 0);
    assertEqual(stage, []);
  });

  const BACKGROUND = [
    ['whole', []],
    ['unfinished', []],
    ['unfinished', ['--atomic']],
  ] as const;
  for (const [state, args] of BACKGROUND) {
    test(`in the background, if it is away at the start: ${[state, ...args].join(' ')}`, async (t) => {
      const { stage, disk } = await openWithDisk(t, 'out');
      let peer = await stage.peer(...(state === 'whole' ? [] : SLOWLY));
      const restart = async () => {
        await peer[Symbol.asyncDispose]();
        peer = await stage.peer('--download-rate', '0');
      };
      const listed = async () => {
        await sleep(LIST_PAUSE_MS);
        const list = stage.command(['list', '--json']);
        await list.ended();
        return list.jsonLines.map(({ following }) => following as FollowingStatus | undefined);
      };
      const isCurrent = async () => {
        const [first] = await listed();
        return first?.state === 'current' && first.version === stage.newestVersion;
      };
      assert.equal((await stage.get(['--follow', '--background', ...args]).ended()).code, 0);
      if (state === 'whole') await peer.until('the first version', isCurrent);
      else await peer.until('some files', () => readdirSync(stage.path('disk'), { recursive: true }).length > 15);
      peer.kill('SIGKILL');
      disk.unplug();
      await restart();
      const isReported = async () => (await listed()).at(0)?.problem?.code === 'UNMOUNTED';
      // Nothing stands in the list for the first version of --atomic.
      if (args.length === 0) await peer.until('it reports the disk', isReported);
      if (state === 'whole') await publish(stage);
      disk.plugIn();
      await peer.until('the newest version', isCurrent);
      assertEqual(stage, args);
      if (state !== 'whole') return;
      await restart();
      assert.equal((await listed()).length, 1, 'the old version is back');
    });
  }
});
