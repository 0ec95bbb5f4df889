import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'node:test';
import { type FreezableDisk, freezableDisk, temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { AnnounceLoad } from '../harness/announce-load.ts';
import { preloadedLibrary } from '../harness/preloaded-library.ts';
import { rounds } from '../harness/rounds.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

const CUTS = rounds(scaled({ usual: 2, soak: 10 }));

async function cutUnderLoad(disk: FreezableDisk, load: AnnounceLoad, announces: number, env = process.env) {
  await using tracker = await startSwarmkeeper({ dataDir: join(disk.folder, 'data'), env });
  await load.verify(new TrackerApi(tracker));
  await using _running = await load.start(tracker);
  await load.acknowledges(announces);
  await tracker.stop('SIGKILL');
  disk.losePower();
}

test('everything acknowledged before a power cut is there after the next start', async (t) => {
  const disk = freezableDisk(t);
  if (!disk) return;
  const load = new AnnounceLoad();
  // The first cut comes right after the files were created.
  for (let cut = 0; cut <= CUTS; cut++) await cutUnderLoad(disk, load, cut === 0 ? 1 : randomInt(1, 3_000));
  await cutUnderLoad(disk, load, 1);
});

test('such a power cut loses announces if the log is not synced', async (t) => {
  const disk = freezableDisk(t);
  if (!disk) return;
  const load = new AnnounceLoad();
  const library = preloadedLibrary(join(import.meta.dirname, 'skip-syncs.c'), temporaryFolder());
  await cutUnderLoad(disk, load, 500, { ...process.env, LD_PRELOAD: library });
  await assert.rejects(cutUnderLoad(disk, load, 1), assert.AssertionError);
});
