import assert from 'node:assert/strict';
import { statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { warningsOf } from '../../src/api/warnings/cluster-warnings.ts';
import { type SmallDisk, smallDisk } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { type Stage, type StageMember, scenesUnderLoad } from './stage.ts';
import { trimLog } from './trim-log.ts';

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

test('a master without room for a copy says so, and the new instance catches up once there is room', async (t) => {
  // A copy must leave 32 MiB free.
  const disk = smallDisk(t, '40m');
  if (disk === undefined) return;
  await using cluster = await startCluster({ instances: 1, dataDir: disk.folder, args: ['--keep-log', '1'] });
  const [master] = cluster.instances;
  await trimLog(new TrackerApi(master), master.clientPort);
  await using elsewhere = await temporaryFolder();
  const adding = cluster.add({ dataDir: elsewhere.path });
  const causes = async () => warningsOf(await cluster.statusOf(0)).map(({ cause }) => JSON.stringify(cause));
  await waitFor('the warning', async () => /has no disk space for the copy/.test((await causes()).join()));
  disk.grow('256m');
  await adding;
  await cluster.agree();
  await waitFor('the warning to end', async () => !/disk space/.test((await causes()).join()));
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
