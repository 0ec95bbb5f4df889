import assert from 'node:assert/strict';
import { statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { type SmallDisk, smallDisk } from '../../src/runtime/testing/storage-faults.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { AnnounceLoad } from '../harness/announce-load.ts';
import { WAYS } from '../harness/both-ways.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { assertRefusal, refusalOn } from './refusal.ts';

/** Bytes of free space. They vary, so that the instance fails at a different point each time. */
const ROOMS = [1 << 20, 256 << 10, 3 << 20];

/** Fills the disk. @param leave bytes to leave free, unless an instance uses them in the meantime */
function fill({ folder }: SmallDisk, leave: number): void {
  const { bavail, bsize } = statfsSync(folder);
  const bytes = bavail * bsize - leave;
  if (bytes <= 0) return;
  try {
    writeFileSync(join(folder, `ballast-${bytes}`), new Uint8Array(bytes));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
}

describe('a full disk', { concurrency: true }, () => {
  for (const [at, { name, env }] of WAYS.entries()) {
    test(`an instance stops when its disk is full, without losing acknowledged changes (${name})`, async (t) => {
      const disk = smallDisk(t, '64m');
      if (disk === undefined) return;
      const dataDir = join(disk.folder, 'data');
      const options = { dataDir, env: { ...process.env, ...env } };
      const load = new AnnounceLoad();
      for (const [round, room] of scaled({ usual: [ROOMS[at]], soak: ROOMS }).entries()) {
        await using tracker = await startSwarmkeeper(options);
        await load.verify(new TrackerApi(tracker));
        await using running = await load.start(tracker);
        await load.acknowledges(100);
        fill(disk, room);
        await waitFor('the instance to give up', () => !tracker.process.running);
        const ended = await tracker.process.ended();
        // The code depends on which of its files was the first to run out of space.
        assert.match(assertRefusal(ended, dataDir), /^(?:LOG_FAILED|DISK_FULL)$/);
        assert.match(ended.stderr, /the instance stopped: .*disk is full; free space on the disk/);
        await running[Symbol.asyncDispose]();
        disk.grow(`${64 * (round + 2)}m`);
      }
      await using tracker = await startSwarmkeeper(options);
      await load.verify(new TrackerApi(tracker));
      assert.equal((await tracker.stop()).code, 0);
    });
  }

  test('an instance does not start on a full disk, and says why', async (t) => {
    for (const room of [0, 4 << 10, 32 << 10]) {
      const disk = smallDisk(t, '16m');
      if (disk === undefined) return;
      fill(disk, room);
      const dataDir = join(disk.folder, 'data');
      assert.equal(await refusalOn(dataDir), 'DISK_FULL', `${room} bytes free`);
    }
  });
});
