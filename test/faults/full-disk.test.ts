import assert from 'node:assert/strict';
import { statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type SmallDisk, smallDisk } from '../../src/runtime/testing/storage-faults.ts';
import { type Stage, type StageMember, scenesUnderLoad } from './stage.ts';

const ROOM_LEFT_BYTES = 64 << 10;

test('a full disk stops an instance; the others keep serving, and it catches up after a restart with more space', async (t) => {
  const disks = new Map<string, SmallDisk>();
  for (const name of ['a', 'b', 'c']) {
    const disk = smallDisk(t, '64m');
    if (disk === undefined) return;
    disks.set(name, disk);
  }
  const members = Object.fromEntries([...disks].map(([name, { folder }]) => [name, { dataDir: join(folder, 'data') }]));
  const runOutOfSpace = async (stage: Stage, victim: StageMember) => {
    const disk = disks.get(victim.name)!;
    fill(disk);
    const { code, signal, stderr } = await victim.instance.process.ended();
    assert.deepEqual([code, signal], [1, null], stderr);
    assert.match(stderr, /disk is full; free space on the disk/);
    await stage.serves();
    disk.grow('256m');
    await victim.start();
    await stage.voters(3);
  };
  await scenesUnderLoad(
    t,
    { members, warnings: /disk is full/ },
    {
      'a slave': async (stage) => {
        await runOutOfSpace(stage, await stage.slave());
        await stage.assertNoElection();
      },

      'the master': async (stage) => runOutOfSpace(stage, await stage.master()),
    },
  );
});

/** Fills the disk, except for ROOM_LEFT_BYTES. */
function fill({ folder }: SmallDisk): void {
  const { bavail, bsize } = statfsSync(folder);
  try {
    writeFileSync(join(folder, 'ballast'), new Uint8Array(bavail * bsize - ROOM_LEFT_BYTES));
  } catch (error) {
    // Meanwhile, the instance may have used the room that was left.
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
}
