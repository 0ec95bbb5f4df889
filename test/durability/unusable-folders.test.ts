import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { smallDisk } from '../../src/runtime/testing/storage-faults.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { AnnounceLoad } from '../harness/announce-load.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { refusalOn } from './refusal.ts';

/** The second one shows that the first has left the lock in place. */
const ATTEMPTS = scaled({ usual: 2, soak: 3 });

test('a file in place of the data folder, or of its parent, is refused', async () => {
  await using folder = await temporaryFolder();
  const file = join(folder.path, 'file');
  await writeFile(file, 'not a folder');
  assert.equal(await refusalOn(file), 'UNWRITABLE');
  assert.equal(await refusalOn(join(file, 'below')), 'UNWRITABLE');
});

test('a data folder is refused if it contains a folder in place of a database', async () => {
  for (const name of ['log.db', 'tracker.db']) {
    await using folder = await temporaryFolder();
    await mkdir(join(folder.path, name));
    assert.equal(await refusalOn(folder.path), 'UNWRITABLE', name);
  }
});

test('a missing data folder is created, with its parents', async () => {
  await using folder = await temporaryFolder();
  await using tracker = await startSwarmkeeper({ dataDir: join(folder.path, 'two', 'levels') });
  assert.equal((await tracker.stop()).code, 0);
});

test('a folder in use by another instance is refused, without harm to that instance', async () => {
  await using tracker = await startSwarmkeeper();
  const load = new AnnounceLoad();
  await using running = await load.start(tracker);
  await load.acknowledges(200);
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) assert.equal(await refusalOn(tracker.dataDir), 'IN_USE');
  await load.acknowledges(200);
  await running[Symbol.asyncDispose]();
  await load.verify(new TrackerApi(tracker));
});

test('a folder of another cluster is refused', async () => {
  await using folder = await temporaryFolder();
  await using tracker = await startSwarmkeeper({ dataDir: folder.path, args: ['--cluster', 'films'] });
  await tracker.stop();
  assert.equal(await refusalOn(folder.path, '--cluster', 'books'), 'FOREIGN_FILE');
});

test('a read-only folder is refused, with or without a database in it', async (t) => {
  const disk = smallDisk(t, '64m');
  if (disk === undefined) return;
  const inUse = join(disk.folder, 'used');
  const load = new AnnounceLoad();
  {
    await using tracker = await startSwarmkeeper({ dataDir: inUse });
    await using running = await load.start(tracker);
    await load.acknowledges(200);
    await running[Symbol.asyncDispose]();
    await tracker.stop();
  }
  disk.readOnly();
  assert.equal(await refusalOn(inUse), 'UNWRITABLE');
  assert.equal(await refusalOn(disk.folder), 'UNWRITABLE');
  assert.equal(await refusalOn(join(disk.folder, 'new')), 'UNWRITABLE');
});
