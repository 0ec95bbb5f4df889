import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, test } from 'node:test';
import { LogStore } from '../../src/cluster/storage/log-store.ts';
import { PeerDatabase } from '../../src/peer/store/database/database.ts';
import { failingDisk, temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { TrackerDatabase } from '../../src/tracker/db-manager/tables/database.ts';
import { announces, dump } from '../../src/tracker/db-manager/tables/testing/test-tables.ts';
import { AnnounceLoad } from '../harness/announce-load.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { runSwarmkeeper, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

// After a failed sync, Linux keeps the lost pages in its cache. Only a later power cut shows whether a program has built on them.

const DISK_ERROR = /disk|space/;
const ROWS = 2_000;

describe('a failed sync, a restart and a power cut', () => {
  for (const instances of [1, 3]) {
    test(`lose no acknowledged announce (${instances} instances)`, async (t) => {
      const disk = failingDisk(t);
      if (!disk) return;
      const load = new AnnounceLoad();
      await using cluster = await startCluster({ instances, dataDir: disk.folder, electionTimeoutMs: 1_000 });
      const killAll = () => Promise.all(cluster.living.map((instance) => instance.stop('SIGKILL')));
      const restartAll = async () => {
        await Promise.all(cluster.instances.map((_, i) => cluster.restart(i)));
        await cluster.master();
        await cluster.agree();
        for (const instance of cluster.instances) await load.verify(new TrackerApi(instance));
      };
      {
        await using _running = await load.start(await cluster.master());
        await load.acknowledges(200);
      }
      await cluster.agree();
      disk.failWrites();
      // The next write would repair the last page of a lost one, so this change takes several.
      const hashes = Array.from({ length: 1_000 }, () => randomBytes(20));
      const changing = new TrackerApi(await cluster.master()).addToList('deny', ...hashes).catch(() => {});
      await waitFor('a majority to stop', () => cluster.living.length < instances / 2);
      await killAll();
      await changing;
      disk.repair();
      await restartAll();
      {
        await using _running = await load.start(await cluster.master());
        await load.acknowledges(500);
        await killAll();
      }
      disk.losePower();
      await restartAll();
    });
  }

  test('lose no entry of a log whose file is a link', (t) => {
    const disk = failingDisk(t);
    if (!disk) return;
    const folder = temporaryFolder();
    writeFileSync(join(disk.folder, 'moved.db'), '');
    symlinkSync(join(disk.folder, 'moved.db'), join(folder, 'log.db'));
    // A move of the file may leave this behind.
    writeFileSync(join(folder, 'log.db-wal'), '');
    const append = (store: LogStore) =>
      store.write({ entries: [{ index: store.lastIndex + 1, term: 1, kind: 0, batch: new Uint8Array(50_000) }] });

    const first = LogStore.open(folder, 'test');
    append(first);
    disk.failWrites();
    assert.throws(() => append(first), DISK_ERROR);
    first.close();
    disk.repair();

    const second = LogStore.open(folder, 'test');
    append(second);
    disk.losePower(() => second.close());
    const third = LogStore.open(folder, 'test');
    third.close();
    assert.equal(third.lastIndex, second.lastIndex);
  });

  for (const isRepairedFirst of [false, true]) {
    test(`lose no entry of a log after a failed checkpoint (repaired before it closes: ${isRepairedFirst})`, (t) => {
      const disk = failingDisk(t);
      if (!disk) return;
      const batch = new Uint8Array(randomBytes(500_000));
      const first = LogStore.open(disk.folder, 'test');
      first.write({ entries: [{ index: 1, term: 1, kind: 0, batch }] });
      disk.failWrites();
      assert.throws(() => first.checkpoint(), DISK_ERROR);
      if (isRepairedFirst) disk.repair();
      first.close();
      disk.repair();

      LogStore.open(disk.folder, 'test').close();
      disk.losePower();
      using db = new DatabaseSync(join(disk.folder, 'log.db'));
      assert.equal(db.prepare('PRAGMA integrity_check').get()?.integrity_check, 'ok');
      assert.ok(readFileSync(join(disk.folder, 'log.db')).includes(batch.subarray(400_000, 400_016)));
    });
  }

  for (const lost of ['the WAL', 'the file']) {
    test(`keep the tables as of their last checkpoint, if pages of ${lost} were lost`, (t) => {
      const disk = failingDisk(t);
      if (!disk) return;
      const path = join(disk.folder, 'tracker.db');
      const first = TrackerDatabase.open(path);
      first.applyBatches([announces(1, ROWS)]);
      disk.sync();
      if (lost === 'the WAL') disk.failWrites();
      first.applyBatches([announces(2, ROWS, 1, ROWS)]);
      if (lost === 'the file') {
        disk.sync();
        disk.failWrites();
      }
      assert.throws(() => first.checkpoint(), DISK_ERROR);
      disk.repair();
      assert.throws(() => first.checkpoint(), DISK_ERROR);
      first.close();
      assert.ok(existsSync(`${path}-wal`));

      const second = TrackerDatabase.open(path);
      second.applyBatches([announces(3, ROWS, 1, 2 * ROWS)]);
      assert.ok(second.checkpoint());
      disk.losePower(() => second.close());
      const third = TrackerDatabase.open(path);
      third.check();
      third.close();
      assert.equal(third.appliedIndex, 3n);
      assert.equal(dump(path).contents.length, 3 * ROWS);
    });
  }

  test('make no checkpoint from a WAL that a lock has kept from being written again', (t) => {
    const path = join(temporaryFolder(), 'tracker.db');
    const first = TrackerDatabase.open(path);
    first.applyBatches([announces(1, ROWS)]);
    const other = new DatabaseSync(path);
    other.exec('BEGIN IMMEDIATE');
    first.close();
    const second = TrackerDatabase.open(path);
    t.after(() => [other, second].map((db) => db.close()));
    assert.equal(second.checkpoint(), false);
    other.exec('COMMIT');
    assert.equal(second.checkpoint(), true);
  });

  test('keep the tables whole although another program had them open all the time', async (t) => {
    const disk = failingDisk(t);
    if (!disk) return;
    const path = join(disk.folder, 'tracker.db');
    const first = TrackerDatabase.open(path);
    first.applyBatches([announces(1, ROWS)]);
    const reader = spawn('sqlite3', ['-readonly', path]);
    t.after(() => reader.kill());
    const read = async (sql: string) => {
      reader.stdin.write(`${sql}; SELECT count(*) FROM META;\n`);
      await once(reader.stdout, 'data');
    };
    await read('BEGIN');
    first.applyBatches([announces(2, 1, 1, ROWS)]);
    disk.sync();
    disk.failWrites();
    assert.equal(first.checkpoint(), false, 'the reader allows only a part, which is not synced');
    await read('COMMIT');
    assert.throws(() => first.checkpoint(), DISK_ERROR);
    disk.repair();
    first.close();

    const second = TrackerDatabase.open(path);
    assert.ok(second.checkpoint());
    second.applyBatches([announces(3, 1, 1, ROWS + 1)]);
    assert.ok(second.checkpoint());
    reader.kill();
    await once(reader, 'exit');
    disk.losePower(() => second.close());
    const third = TrackerDatabase.open(path);
    third.check();
    third.close();
    assert.equal(dump(path).contents.length, ROWS + 2);
  });
});

test('a peer that keeps running after a failed sync loses no later change in a power cut', (t) => {
  const disk = failingDisk(t);
  if (!disk) return;
  const path = join(disk.folder, 'peer.db');
  const first = PeerDatabase.open(path);
  const save = (digit: string) =>
    first.saveContent({ sha1: digit.repeat(40), folder: '/downloads', metainfo: randomBytes(50_000) });
  save('a');
  disk.failWrites();
  first.withoutSyncs(() => save('b'));
  assert.throws(() => save('c'), DISK_ERROR);
  disk.repair();
  save('d');
  disk.losePower(() => first.close());
  const second = PeerDatabase.open(path);
  t.after(() => second.close());
  assert.deepEqual(
    second.contents().map(({ sha1 }) => sha1[0]),
    ['a', 'b', 'd'],
  );
});

for (const when of ['while it runs', 'beside a reader', 'when it closes']) {
  for (const lost of ['the WAL', 'the file']) {
    test(`a peer's checkpoint that fails ${when} loses nothing, if pages of ${lost} were lost`, (t) => {
      const disk = failingDisk(t);
      if (!disk) return;
      const path = join(disk.folder, 'peer.db');
      let db = PeerDatabase.open(path);
      const saved = new Map<string, Buffer>();
      const save = (bytes: number) => {
        const sha1 = randomBytes(20).toString('hex');
        const metainfo = randomBytes(bytes);
        db.saveContent({ sha1, folder: '/downloads', metainfo });
        saved.set(sha1, metainfo);
      };
      const saveUnlessFailed = (bytes: number) => {
        try {
          db.withoutSyncs(() => save(bytes));
        } catch (error) {
          assert.match(String(error), DISK_ERROR);
        }
      };
      if (lost === 'the WAL') disk.failWrites();
      db.withoutSyncs(() => save(3_000_000));
      const reader = when === 'beside a reader' ? new DatabaseSync(path, { readOnly: true }) : undefined;
      reader?.exec('BEGIN; SELECT count(*) FROM CONTENT');
      // This fills the WAL.
      if (when !== 'when it closes') db.withoutSyncs(() => save(2_000_000));
      if (lost === 'the file') {
        disk.sync();
        disk.failWrites();
      }
      if (when === 'when it closes') db.close();
      else saveUnlessFailed(1);
      if (reader && lost === 'the file') {
        // The reader has allowed only a part of the checkpoint, which SQLite does not sync.
        spawnSync('sync', [path]);
        reader.exec('COMMIT');
      }
      disk.repair();
      if (when === 'when it closes') db = PeerDatabase.open(path);
      // Linux may report a lost page only now.
      for (let tries = 0; tries < 2; tries++) saveUnlessFailed(1);
      for (const bytes of [1, 5_000_000, 1]) save(bytes);
      disk.losePower(() => [reader, db].map((each) => each?.close()));

      using after = new DatabaseSync(path);
      assert.equal(after.prepare('PRAGMA integrity_check').get()?.integrity_check, 'ok');
      const rows = after.prepare('SELECT * FROM TORRENT').all().map(Object.values);
      assert.equal(rows.length, saved.size);
      for (const [sha1, bytes] of rows) assert.ok(saved.get(sha1)?.equals(bytes), sha1);
    });
  }
}

test('backup and restore fail on a failing disk, and otherwise their files survive a power cut', async (t) => {
  const disk = failingDisk(t);
  if (!disk) return;
  await using instance = await startSwarmkeeper();
  const file = join(disk.folder, 'night.backup');
  const data = join(disk.folder, 'restored');
  const commands = [
    { made: file, args: ['backup', file, '--tracker', `127.0.0.1:${instance.clientPort}`] },
    { made: join(data, 'tracker.db'), args: ['restore', file, '--data', data] },
  ];
  for (const { made, args } of commands) {
    disk.failWrites();
    assert.equal((await runSwarmkeeper(args)).code, 1);
    assert.equal(existsSync(made), false);
    disk.repair();
    const { code, stderr } = await runSwarmkeeper(args);
    assert.equal(code, 0, stderr);
    disk.losePower();
    assert.ok(existsSync(made), made);
  }
  TrackerDatabase.open(join(data, 'tracker.db')).close();
});
