import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { smallDisk, temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { type IndexedBatch, TrackerDatabase } from '../database.ts';
import { NEWEST_LEVEL } from '../feature-levels.ts';
import { BatchWriter } from '../state/operations.ts';
import { DatabaseFollower, FULL_TRANSACTION, GATHER_MS, LONGEST_GATHER_MS } from './database-follower.ts';
import { TablesProgress } from './database-messages.ts';
import { LARGE_TABLES_BYTES, READER_MS, RUSH_BYTES_PER_SECOND, RUSH_GATHER_MS, RUSH_SAMPLE_MS } from './rush.ts';
import { TABLES_FILE } from './schema.ts';
import { announces, dump } from './testing/test-tables.ts';

/** A follower, and its calls to the log. */
function following(t: TestContext, folder = temporaryFolder()) {
  const path = join(folder, TABLES_FILE);
  const db = TrackerDatabase.open(path);
  const progress = new TablesProgress();
  const told = { acknowledged: 0n, trimmable: 0n, failures: [] as unknown[] };
  const log = {
    featureLevel: () => NEWEST_LEVEL,
    acknowledge: (index: bigint) => {
      told.acknowledged = index;
    },
    trimmable: (index: bigint) => {
      told.trimmable = index;
    },
  };
  const follower = new DatabaseFollower(db, progress, log, (error) => told.failures.push(error));
  t.after(() => {
    follower.abandon();
    db.close();
  });
  const deliver = (...batches: IndexedBatch[]) => {
    for (const { index, batch } of batches) follower.apply(index, batch);
    follower.delivered(batches.at(-1)!.index);
  };
  const flush = (index: bigint) => new Promise<bigint>((resolve) => follower.flush(index, resolve));
  return { path, db, progress, told, follower, deliver, flush };
}

function snapshotAt(index: number, peers: number): string {
  const folder = temporaryFolder();
  const db = TrackerDatabase.open(join(folder, TABLES_FILE));
  db.applyBatches([announces(index, peers, 5, 10_000)]);
  db.snapshot(join(folder, 'snapshot'));
  db.close();
  return join(folder, 'snapshot');
}

describe('DatabaseFollower', () => {
  it('makes no copy for another instance if the log would hardly have room next to it', async (t) => {
    const disk = smallDisk(t, '16m');
    if (!disk) return;
    const { follower } = following(t, disk.folder);
    const path = join(disk.folder, 'copy');
    await assert.rejects(follower.snapshot(path), { code: 'DISK_FULL', message: /for another instance needs .* free/ });
    disk.grow('64m');
    assert.equal(await follower.snapshot(path), 0n);
  });

  it('replaces waiting entries by a snapshot and continues after it', async (t) => {
    const { path, progress, told, follower, deliver, flush } = following(t);
    deliver(announces(1, 10));
    assert.equal(await flush(1n), 1n);
    // These are still waiting for their transaction when the snapshot arrives.
    deliver(announces(2, 10, 1, 100), announces(3, 10, 1, 200));
    const waiting = [flush(3n), flush(8n)];
    const snapshot = snapshotAt(8, 500);
    follower.restore(8n, snapshot);
    follower.delivered(8n);
    assert.deepEqual(await Promise.all(waiting), [8n, 8n]);
    assert.equal(progress.appliedIndex, 8n);
    assert.equal(told.acknowledged, 8n);
    assert.deepEqual(dump(path), dump(snapshot));

    deliver(announces(9, 7, 1, 300));
    assert.equal(await flush(9n), 9n);
    assert.equal(dump(path).peers.length, 507);
    follower.close();
    assert.equal(told.trimmable, 9n);
    assert.equal(progress.durableIndex, 9n);
    assert.deepEqual(told.failures, []);
  });

  it('makes a snapshot of all applied entries, reports them as durable and continues', async (t) => {
    const { path, progress, told, follower, deliver, flush } = following(t);
    deliver(announces(1, 10));
    await flush(1n);
    deliver(announces(2, 10, 1, 100));
    const snapshot = join(temporaryFolder(), 'snapshot');
    assert.equal(await follower.snapshot(snapshot), 1n);
    assert.equal(told.trimmable, 1n);
    assert.equal(progress.durableIndex, 1n);
    assert.equal(await flush(2n), 2n);
    assert.equal(dump(snapshot).peers.length, 10);
    assert.equal(dump(path).peers.length, 20);
  });

  it('continues after a failed snapshot', async (t) => {
    const { told, follower, deliver, flush } = following(t);
    deliver(announces(1, 10));
    await flush(1n);
    const nowhere = join(temporaryFolder(), 'no', 'such', 'folder', 'snapshot');
    await assert.rejects(follower.snapshot(nowhere), { name: 'StorageError', code: 'UNWRITABLE' });
    deliver(announces(2, 10, 1, 100));
    assert.equal(await flush(2n), 2n);
    assert.deepEqual(told.failures, []);
  });

  it('refuses an invalid snapshot and leaves the tables unchanged', async (t) => {
    const { path, progress, follower, deliver, flush } = following(t);
    deliver(announces(1, 10));
    await flush(1n);
    const before = dump(path);
    assert.throws(() => follower.restore(8n, snapshotAt(7, 10)), { name: 'StorageError', code: 'CORRUPT_FILE' });
    assert.equal(progress.appliedIndex, 1n);
    assert.deepEqual(dump(path), before);
  });

  it('makes no snapshots once it has stopped', async (t) => {
    const { follower } = following(t);
    follower.close();
    await assert.rejects(follower.snapshot(join(temporaryFolder(), 'snapshot')), /do not follow the log any more/);
  });
});

describe('DatabaseFollower under load', () => {
  /** A follower on a controlled clock, with tables that claim to have this size. Only the log entries of its transactions count. */
  function rushing(t: TestContext, tablesBytes = LARGE_TABLES_BYTES, workMs = 0) {
    let nowMs = 0;
    t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
    t.mock.method(performance, 'now', () => nowMs);
    const parts = following(t);
    const { db, progress, deliver } = parts;
    Object.defineProperty(db, 'bytes', { value: tablesBytes });
    const applyBatches = db.applyBatches.bind(db);
    db.applyBatches = (_batches, through) => {
      applyBatches([], through);
      nowMs += workMs;
    };
    const wait = (ms: number) => {
      nowMs += ms;
      t.mock.timers.tick(ms);
    };
    let index = 0n;
    const lag = () => Number(index - progress.appliedIndex);
    /** Delivers one entry a second. Returns the largest number of them that waited for the tables. */
    const arrive = (seconds: number, bytes = RUSH_BYTES_PER_SECOND) => {
      let most = 0;
      for (let second = 0; second < seconds; second++) {
        const batch = new Uint8Array(bytes);
        batch.set(new BatchWriter(1_024).take(nowMs));
        deliver({ index: ++index, batch });
        wait(GATHER_MS);
        most = Math.max(most, lag());
      }
      return most;
    };
    return { ...parts, wait, arrive, lag, last: () => index };
  }

  it('does not let small tables gather in a rush', (t) => {
    assert.equal(rushing(t, LARGE_TABLES_BYTES - 1).arrive(30, 4 * RUSH_BYTES_PER_SECOND), 0);
  });

  it('does not gather for long under a moderate load', (t) => {
    assert.equal(rushing(t).arrive(30, RUSH_BYTES_PER_SECOND - 1), 0);
  });

  for (const bytes of [LARGE_TABLES_BYTES / 2, LARGE_TABLES_BYTES]) {
    it(`gathers for seconds if transactions take long, but only while entries arrive (${bytes >> 20} MiB)`, (t) => {
      const { follower, deliver, wait, progress } = rushing(t, bytes, 2 * GATHER_MS);
      const stepMs = GATHER_MS / 2;
      const written = new Set<bigint>();
      for (let index = 1; index <= 45; index++) {
        deliver(announces(index, 1));
        wait(stepMs);
        written.add(progress.appliedIndex);
      }
      const entries = BigInt(LONGEST_GATHER_MS / stepMs);
      assert.deepEqual([...written], [1n, 1n + entries, 1n + 2n * entries]);
      wait(stepMs);
      assert.equal(progress.appliedIndex, 45n);

      deliver(announces(46, 1));
      follower.flush(46n, () => {});
      wait(1);
      assert.equal(progress.appliedIndex, 46n, 'a reader waits for no gathering and no rest');
    });
  }

  it('writes a backlog in full transactions without a rest, also while a reader waits for its end', (t) => {
    const { follower, deliver, wait, progress } = rushing(t, LARGE_TABLES_BYTES, GATHER_MS);
    const batch = new Uint8Array(FULL_TRANSACTION.bytes / 4);
    batch.set(announces(0, 0).batch);
    follower.flush(10n, () => {});
    const written = Array.from({ length: 10 }, (_, i) => {
      deliver({ index: BigInt(i + 1), batch: batch.slice() });
      wait(1);
      return Number(progress.appliedIndex);
    });
    assert.deepEqual(written, [0, 0, 0, 4, 4, 4, 4, 8, 8, 10]);

    const last = 10n + BigInt(FULL_TRANSACTION.entries);
    follower.delivered(last);
    wait(1);
    assert.equal(progress.appliedIndex, last, 'many small entries fill a transaction too');
  });

  it('gathers until the entries stop or become few, and lets the log trim none of them', (t) => {
    const { arrive, wait, lag, last, told, progress } = rushing(t);
    assert.ok(arrive(30) > 25);
    assert.equal(told.acknowledged, last());
    assert.ok(told.trimmable <= progress.appliedIndex && progress.isInRush);
    wait(RUSH_SAMPLE_MS);
    assert.deepEqual([lag(), progress.isInRush], [0, false]);
    assert.ok(arrive(30) > 20);
    arrive(5, 100);
    assert.deepEqual([lag(), progress.isInRush], [0, false]);
  });

  it('limits the time and the memory of what it gathers', (t) => {
    const { arrive, wait } = rushing(t);
    const seconds = RUSH_GATHER_MS / 1_000;
    assert.equal(arrive(seconds + 10), seconds - 1);
    wait(RUSH_SAMPLE_MS);
    assert.equal(arrive(20, 16 << 20), 7);
  });

  it('writes everything for a reader, and keeps up while it may read again', async (t) => {
    const { arrive, wait, flush, last } = rushing(t);
    arrive(10);
    const flushed = flush(last());
    wait(1);
    assert.equal(await flushed, last());
    assert.equal(arrive(10), 0);
    wait(READER_MS);
    assert.ok(arrive(10) > 5);
  });

  it('writes everything for a snapshot, but leaves it to the log when it closes', async (t) => {
    const { arrive, follower, last, lag, told } = rushing(t);
    arrive(10);
    const copied = last();
    assert.equal(await follower.snapshot(join(temporaryFolder(), 'snapshot')), copied);
    arrive(10);
    follower.close();
    assert.deepEqual([lag(), told.trimmable, told.failures], [10, copied, []]);
  });
});
