import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, it, type TestContext } from 'node:test';
import { smallDisk, temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { DEFAULTS, LONGEST_TABLES_WAIT_MS } from '../../base/configuration.ts';
import { NEWEST_LEVEL } from '../../base/feature-levels.ts';
import { CHECKPOINT_MS } from './checkpoints.ts';
import { TrackerDatabase } from './database.ts';
import { CLOSE_MS, DatabaseFollower, LONG_WRITE_BYTES } from './database-follower.ts';
import { TablesProgress } from './database-messages.ts';
import { LOCK_RETRY_MS, LockWatch, REMINDER_MS } from './lock-watch.ts';
import {
  backlogLimit,
  COSTLY_BYTES,
  FEED_BACKLOG_BYTES,
  LONGEST_QUIET_MS,
  LONGEST_READ_WAIT_MS,
  QUIET_MS,
  SHORTEST_WAIT_MS,
} from './pace.ts';
import { TABLES_FILE } from './schema.ts';
import { announces, dump } from './testing/test-tables.ts';
import type { IndexedBatch } from './visit-operations.ts';

/** A follower, and its calls to the log. */
function following(t: TestContext, folder = temporaryFolder(), storing = DEFAULTS.storing) {
  const path = join(folder, TABLES_FILE);
  const db = TrackerDatabase.open(path);
  const progress = new TablesProgress();
  const told = { acknowledged: 0n, trimmable: 0n, failures: [] as unknown[], warnings: [] as unknown[] };
  const log = {
    featureLevel: () => NEWEST_LEVEL,
    regroup: t.mock.fn(),
    hurry() {},
    acknowledge: (index: bigint) => {
      told.acknowledged = index;
    },
    trimmable: (index: bigint) => {
      told.trimmable = index;
    },
  };
  const locks = new LockWatch(path, progress, { warn: (text: unknown) => void told.warnings.push(text), info() {} });
  const follower = new DatabaseFollower(db, progress, log, locks, (error) => told.failures.push(error), storing);
  t.after(() => {
    follower.abandon();
    db.close();
  });
  const deliver = (...batches: IndexedBatch[]) => {
    for (const { index, batch } of batches) follower.apply(index, batch);
    follower.delivered(batches.at(-1)!.index);
  };
  const flush = (index: bigint) => new Promise<bigint>((resolve) => follower.flush(index, resolve));
  return { path, db, log, progress, told, follower, deliver, flush };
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
    await follower.close();
    assert.equal(told.trimmable, 9n);
    assert.equal(progress.durableIndex, 9n);
    assert.deepEqual(told.failures, []);
  });

  it('makes a snapshot of all delivered entries, reports them as durable and continues', async (t) => {
    const { path, progress, told, follower, deliver, flush } = following(t);
    deliver(announces(1, 10));
    await flush(1n);
    deliver(announces(2, 10, 1, 100));
    const snapshot = join(temporaryFolder(), 'snapshot');
    assert.equal(await follower.snapshot(snapshot), 2n);
    assert.equal(told.trimmable, 2n);
    assert.equal(progress.durableIndex, 2n);
    deliver(announces(3, 10, 1, 200));
    assert.equal(await flush(3n), 3n);
    assert.equal(dump(snapshot).peers.length, 20);
    assert.equal(dump(path).peers.length, 30);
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
    await follower.close();
    await assert.rejects(follower.snapshot(join(temporaryFolder(), 'snapshot')), /do not follow the log any more/);
  });
});

/** A follower on a controlled clock, with tables that claim to have this size. */
function clocked(t: TestContext, tablesBytes?: number, storing = {}) {
  let nowMs = 0;
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'setImmediate'] });
  t.mock.method(performance, 'now', () => nowMs);
  const parts = following(t, undefined, { ...DEFAULTS.storing, ...storing });
  if (tablesBytes !== undefined) Object.defineProperty(parts.db, 'bytes', { value: tablesBytes, writable: true });
  const transactions = t.mock.method(parts.db, 'applyInSteps').mock;
  const syncs = t.mock.method(parts.db, 'checkpoint').mock;
  const wait = (ms: number) => {
    nowMs += ms;
    t.mock.timers.tick(ms);
  };
  let index = 0;
  /** Delivers 100 changes per second. */
  const arrive = (ms: number, stepMs = 1_000) => {
    for (let passed = 0; passed < ms; passed += stepMs) {
      parts.deliver(announces(++index, stepMs / 10));
      wait(stepMs);
    }
  };
  const counts = () => ({ transactions: transactions.callCount(), syncs: syncs.callCount() });
  return { ...parts, wait, arrive, counts, lag: () => index - Number(parts.progress.appliedIndex) };
}

/** An entry that is only counted, and never written. */
function filler(index: number, bytes: number): IndexedBatch {
  const batch = new Uint8Array(bytes);
  batch.set(announces(index, 0).batch);
  return { index: BigInt(index), batch };
}

describe('the pace of the tables', () => {
  it('keeps small tables fresh, and syncs them seldom', (t) => {
    const { arrive, counts, lag } = clocked(t, 512 << 10);
    arrive(1.5 * CHECKPOINT_MS, SHORTEST_WAIT_MS);
    assert.deepEqual(counts(), { transactions: 300, syncs: 1 });
    assert.equal(lag(), 0);
  });

  for (const { mib, seconds, storing } of [
    { mib: 4, seconds: 19 },
    { mib: 8, seconds: 200 },
    { mib: 22, seconds: 1_800 },
    { mib: 220, seconds: 1_800 },
    { mib: 220, seconds: 60, storing: { tablesWaitMs: 60_000 } },
  ]) {
    it(`writes ${mib} MiB after ${seconds} s, and syncs them once`, (t) => {
      const { arrive, counts, lag, told, db } = clocked(t, mib << 20, storing);
      t.mock.method(db, 'applyInSteps', (_: unknown, through: bigint) =>
        TrackerDatabase.prototype.applyInSteps.call(db, [], through),
      );
      arrive((seconds - 1) * 1_000);
      assert.equal(lag(), seconds - 1);
      arrive(1_000);
      assert.equal(lag(), 0);
      arrive(CHECKPOINT_MS);
      assert.equal(counts().syncs, 1);
      assert.deepEqual([told.trimmable, told.acknowledged], [BigInt(seconds), BigInt(seconds + 10)]);
    });
  }

  it('writes large tables after five minutes if somebody has asked, and then returns to its pace', (t) => {
    const { arrive, follower, counts } = clocked(t, 10 * COSTLY_BYTES);
    follower.noteReader();
    arrive(LONGEST_READ_WAIT_MS - 1_000);
    assert.equal(counts().transactions, 0);
    arrive(LONGEST_READ_WAIT_MS + 60_000);
    assert.equal(counts().transactions, 1);
    follower.noteReader();
    arrive(1_000);
    assert.equal(counts().transactions, 2);
  });

  it('does not take the usual pause between rare changes for their end', (t) => {
    const { arrive, wait, lag } = clocked(t, COSTLY_BYTES);
    arrive(10_000);
    wait(2 * QUIET_MS);
    assert.equal(lag(), 10);
    wait(LONGEST_QUIET_MS);
    assert.equal(lag(), 0);
  });

  it('lets the log run less far ahead under a memory limit', (t) => {
    const { progress } = clocked(t, undefined, { memoryBytes: 192 << 20 });
    assert.equal(progress.lagLimitBytes, 12 << 20);
  });

  it('takes entries in groups only while the tables are large', (t) => {
    const { db, log, arrive } = clocked(t, 1 << 20);
    const asked = () => log.regroup.mock.calls.flatMap((call) => call.arguments);
    arrive(3_000);
    assert.deepEqual(asked(), []);
    db.bytes = COSTLY_BYTES;
    arrive(3_000);
    db.bytes = 1 << 20;
    arrive(3_000);
    assert.deepEqual(asked(), ['always', 'never']);
  });

  for (const hasFeeds of [true, false]) {
    it(`${hasFeeds ? 'limits' : 'does not limit'} the next write ${hasFeeds ? 'with' : 'without'} feeds`, (t) => {
      const { db, deliver, wait } = clocked(t, 100 * COSTLY_BYTES);
      Object.defineProperty(db, 'hasFeeds', { value: hasFeeds });
      const writes = t.mock.method(db, 'applyInSteps', () => assert.fail('fillers cannot be written')).mock;
      deliver(filler(1, FEED_BACKLOG_BYTES - 1_000));
      wait(100);
      assert.equal(writes.callCount(), 0);
      deliver(filler(2, 2_000));
      wait(100);
      assert.equal(writes.callCount(), Number(hasFeeds));
    });
  }

  it('measures tables that are still in the WAL', (t) => {
    const { db } = following(t);
    db.applyBatches([announces(1, 5_000)]);
    assert.ok(db.bytes > 5_000 * 60);
  });

  it('writes a single change soon, even to large tables', (t) => {
    const { deliver, wait, progress } = clocked(t, 100 * COSTLY_BYTES);
    deliver(announces(1, 1));
    wait(200);
    assert.equal(progress.appliedIndex, 1n);
  });

  it('catches up when the changes stop, and then has no timer', (t) => {
    const { arrive, wait, counts, lag, progress, db } = clocked(t, COSTLY_BYTES);
    arrive(30_000, 100);
    assert.equal(progress.behindSinceMs, 1_000);
    wait(QUIET_MS);
    assert.deepEqual([lag(), progress.behindSinceMs], [0, undefined]);
    wait(CHECKPOINT_MS);
    const looks = t.mock.getter(db, 'appliedIndex').mock;
    wait(10 * LONGEST_TABLES_WAIT_MS);
    assert.equal(looks.callCount(), 0);
    assert.deepEqual(counts(), { transactions: 1, syncs: 1 });
  });

  it('writes once for a flush, and keeps its pace afterwards', (t) => {
    const { arrive, follower, counts, lag } = clocked(t, COSTLY_BYTES);
    const flushed: bigint[] = [];
    follower.flush(10n, (index) => flushed.push(index));
    arrive(60_000);
    assert.deepEqual([flushed, lag(), counts().transactions], [[10n], 50, 1]);
  });

  it('takes no more entries when the backlog is full, and writes it immediately', (t) => {
    const { db, deliver, wait, told } = clocked(t, COSTLY_BYTES);
    t.mock.method(db, 'applyInSteps', (_: unknown, through: bigint) =>
      TrackerDatabase.prototype.applyInSteps.call(db, [], through),
    );
    for (const index of [1, 2]) deliver(filler(index, backlogLimit(COSTLY_BYTES, Number.POSITIVE_INFINITY) / 2));
    assert.equal(told.acknowledged, 1n);
    wait(0);
    assert.deepEqual([db.appliedIndex, told.acknowledged], [2n, 2n]);
  });

  it('writes an ordinary backlog when it closes', async (t) => {
    const { arrive, wait, follower, told } = clocked(t, COSTLY_BYTES);
    arrive(10_000);
    const closing = follower.close();
    wait(0);
    await closing;
    assert.equal(told.trimmable, 10n);
  });
});

describe('a long transaction', () => {
  /** Returns between two of its steps. */
  async function writing(t: TestContext) {
    let nowMs = 0;
    t.mock.method(performance, 'now', () => (nowMs += 100));
    const parts = following(t);
    parts.deliver(announces(1, 3_000));
    for (let step = 0; step < 3; step++) await new Promise(setImmediate);
    assert.ok(parts.db.isWriting);
    return parts;
  }

  it('leaves later entries to the next one, and makes a copy wait', async (t) => {
    const { deliver, follower, path } = await writing(t);
    deliver(announces(2, 10, 1, 5_000));
    assert.equal(dump(path).peers.length, 0);
    const copy = join(temporaryFolder(), 'copy');
    assert.equal(await follower.snapshot(copy), 2n);
    assert.equal(dump(copy).peers.length, 3_010);
  });

  it('gives way to a snapshot', async (t) => {
    const { deliver, follower, flush, path } = await writing(t);
    follower.restore(8n, snapshotAt(8, 50));
    deliver(announces(9, 7));
    await flush(9n);
    assert.equal(dump(path).peers.length, 57);
  });

  it('is left to the log by a stop', async (t) => {
    const { deliver, follower, db, told } = await writing(t);
    deliver(filler(2, LONG_WRITE_BYTES));
    await follower.close();
    assert.deepEqual([db.isWriting, db.appliedIndex, told.trimmable, told.failures], [false, 0n, 0n, []]);
  });
});

describe('tables that another connection has locked', () => {
  function locked(t: TestContext, sql = 'BEGIN IMMEDIATE') {
    const parts = clocked(t);
    parts.arrive(1_000);
    const other = new DatabaseSync(parts.path);
    other.exec(sql);
    t.after(() => other.close());
    const unlock = () => {
      other.exec('ROLLBACK');
      parts.wait(LOCK_RETRY_MS);
    };
    return { ...parts, unlock };
  }

  it('wait, warn once per minute, and catch up', (t) => {
    const { arrive, unlock, lag, told, progress } = locked(t);
    arrive(1.5 * REMINDER_MS);
    assert.deepEqual([lag(), told.trimmable, told.warnings.length, progress.isLocked], [90, 1n, 2, true]);
    assert.match(String(told.warnings[0]), /another program has locked .*tracker\.db/);
    unlock();
    assert.deepEqual([lag(), told.failures, progress.isLocked], [0, [], false]);
  });

  it('install a snapshot afterwards, and then the later entries', (t) => {
    const { follower, deliver, wait, unlock, path, told } = locked(t);
    follower.restore(8n, snapshotAt(8, 50));
    deliver(announces(9, 7));
    wait(1_000);
    assert.equal(follower.unwritten, undefined);
    unlock();
    wait(SHORTEST_WAIT_MS);
    assert.deepEqual([dump(path).peers.length, told.warnings.length, told.failures], [57, 1, []]);
  });

  it('are copied immediately if they are current, and otherwise afterwards', async (t) => {
    const { follower, arrive, unlock } = locked(t);
    assert.equal(await follower.snapshot(join(temporaryFolder(), 'copy')), 1n);
    arrive(1_000);
    const copying = follower.snapshot(join(temporaryFolder(), 'copy'));
    unlock();
    assert.equal(await copying, 2n);
  });

  it('are opened when even an exclusive lock has ended', async () => {
    const path = join(temporaryFolder(), TABLES_FILE);
    TrackerDatabase.open(path).close();
    const other = new DatabaseSync(path);
    other.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE');
    const locks = new LockWatch(path, new TablesProgress(), { warn: () => other.close(), info() {} });
    const db = await locks.wait(() => TrackerDatabase.open(path));
    assert.equal(other.isOpen, false);
    db.close();
  });

  it('delay a stop only briefly', async (t) => {
    const { follower, arrive, wait, told } = locked(t);
    arrive(1_000);
    const closing = follower.close();
    wait(CLOSE_MS);
    await closing;
    assert.deepEqual([told.trimmable, told.failures], [1n, []]);
  });

  it('warn of a reader that prevents checkpoints, and make one when it has left', (t) => {
    const { arrive, wait, unlock, told } = locked(t, 'BEGIN; SELECT * FROM META');
    arrive(CHECKPOINT_MS + REMINDER_MS);
    assert.match(told.warnings.join(), /a reader keeps a transaction open/);
    assert.equal(told.trimmable, 0n);
    unlock();
    wait(CHECKPOINT_MS);
    assert.equal(told.trimmable, 71n);
  });
});
