import type { CreditWindow, Grouping } from '../../../cluster/engine/log-messages.ts';
import { DEFAULTS, type StoringSettings } from '../../base/configuration.ts';
import { BATCH_HEADER_BYTES, batchTime, OP_CATALOGUE } from '../../base/log/operations.ts';
import { Backlog } from './backlog.ts';
import { Checkpoints } from './checkpoints.ts';
import type { TrackerDatabase } from './database.ts';
import type { TablesProgress } from './database-messages.ts';
import { LOCK_RETRY_MS, type LockWatch } from './lock-watch.ts';
import {
  backlogLimit,
  FEED_BACKLOG_BYTES,
  isCheapToWrite,
  lagLimit,
  quietMs,
  SHORTEST_WAIT_MS,
  waitMs,
} from './pace.ts';
import { requireSpace } from './require-space.ts';
import type { IndexedBatch } from './visit-operations.ts';

/** What the log may still deliver when the backlog is full. */
export const FOLLOWER_WINDOW: CreditWindow = { entries: 16_384, bytes: 2 << 20 };
/** Operations of this length, about 130,000 changes, take seconds to write. A stop leaves them in the log. */
export const LONG_WRITE_BYTES = 4 << 20;
/** A stop waits this long for the last transaction, and for the lock that it needs. */
export const CLOSE_MS = 5_000;
/** A transaction pauses this often, so that the thread can answer questions and receive entries. */
const SLICE_MS = 50;

/** The part of the log that the tables need. */
export interface FollowedLog {
  /** The feature level of the cluster. */
  featureLevel(): number;
  /** Entries arrive one by one until this is called. */
  regroup(inGroups: Grouping): void;
  /** Somebody waits for entry `index`. */
  hurry(index: bigint): void;
  /** There is room for the entries after `index`. */
  acknowledge(index: bigint): void;
  /** Entries up to `index` are durable in the tables. */
  trimmable(index: bigint): void;
}

interface Waiter {
  readonly index: bigint;
  readonly done: () => void;
  /** Whether it gives up when the tables are locked. */
  readonly isOptional?: true;
}

/**
 * The tables' side of the DB Fault Tolerance System: applies the log to the tables, and makes and installs snapshots.
 * It writes at the pace of pace.ts, or immediately for `flush`, and waits while another program locks the tables.
 */
export class DatabaseFollower {
  readonly #db: TrackerDatabase;
  readonly #progress: TablesProgress;
  readonly #log: FollowedLog;
  readonly #locks: LockWatch;
  readonly #onFailure: (error: unknown) => void;
  readonly #storing: StoringSettings;
  readonly #checkpoints: Checkpoints;
  readonly #backlog = new Backlog();
  /** The last entry that was delivered. */
  #delivered: bigint;
  /** Callers that wait until an entry is delivered, and until a delivered one is in the tables. */
  #arrivals: Waiter[] = [];
  #flushes: Waiter[] = [];
  /** The remaining steps of the open transaction. */
  #transaction: Generator<void, void> | undefined;
  /** A snapshot that waits for the lock. The backlog continues after it. */
  #snapshot: { readonly index: bigint; readonly path: string } | undefined;
  #timer: NodeJS.Timeout | undefined;
  #nextSlice: NodeJS.Immediate | undefined;
  /** When the first and the last entry for the next transaction arrived, and when to ask for the lock again; `performance.now()`. */
  #firstAt: number | undefined;
  #lastAt = 0;
  #retryAt = 0;
  /** How often entries have arrived since `#firstAt`. */
  #deliveries = 0;
  /** Whether somebody has asked the tables since the last transaction began. */
  #isRead = false;
  /** The last entry that begins with a change of the catalogue. */
  #catalogueIndex = 0n;
  #inGroups: Grouping = 'never';
  #stopped = false;

  /** @param onFailure is called once if something fails. The tables are not changed after that. */
  constructor(
    db: TrackerDatabase,
    progress: TablesProgress,
    log: FollowedLog,
    locks: LockWatch,
    onFailure: (error: unknown) => void,
    storing = DEFAULTS.storing,
  ) {
    this.#storing = storing;
    this.#db = db;
    this.#progress = progress;
    this.#log = log;
    this.#locks = locks;
    this.#onFailure = onFailure;
    this.#delivered = db.appliedIndex;
    progress.appliedIndex = db.appliedIndex;
    progress.behindSinceMs = db.openedTimeMs;
    this.#limitLag();
    this.#checkpoints = new Checkpoints(db, {
      durable() {
        progress.durableIndex = db.durableIndex;
        log.trimmable(db.durableIndex);
      },
      blocked: () => locks.warnOfReader(),
      failed: (error) => this.#fail(error),
    });
  }

  /** The delivered batches that the tables lack, valid until the next `await`. Undefined if the tables also lack a snapshot. */
  get unwritten(): readonly IndexedBatch[] | undefined {
    return this.#snapshot ? undefined : this.#backlog.batches;
  }

  get deliveredIndex(): bigint {
    return this.#delivered;
  }

  apply(index: bigint, batch: Uint8Array): void {
    this.#guard(() => {
      if (this.#backlog.isEmpty && !this.#snapshot) this.#progress.behindSinceMs = batchTime(batch);
      if (batch[BATCH_HEADER_BYTES] === OP_CATALOGUE) this.#catalogueIndex = index;
      this.#backlog.add(index, batch);
    });
  }

  delivered(index: bigint): void {
    this.#delivered = index;
    this.#lastAt = performance.now();
    this.#deliveries = this.#firstAt === undefined ? 0 : this.#deliveries + 1;
    if (index > this.#db.appliedIndex) this.#firstAt ??= this.#lastAt;
    this.#arrivals = release(this.#arrivals, index);
    this.#regroup();
    this.#acknowledge();
    this.#schedule();
  }

  /**
   * Replaces the tables by a snapshot, because the log no longer has the entries after them. The snapshot includes all waiting
   * entries.
   * @throws {StorageError} if this fails; the tables are then unchanged
   */
  restore(index: bigint, path: string): void {
    if (this.#stopped) return;
    this.#cancelWork();
    this.#backlog.drop(index);
    this.#firstAt = undefined;
    this.#delivered = index;
    this.#snapshot = { index, path };
    this.#work();
  }

  /**
   * Writes a copy of the tables with all delivered entries into a new file.
   * @returns the last log entry in the copy
   * @throws {StorageError} if this fails; the file then does not exist
   */
  async snapshot(path: string, purpose: 'snapshot' | 'backup' = 'snapshot'): Promise<bigint> {
    // The receiver needs the log from the copy on, and the log keeps only so much for it.
    if (!this.#stopped) await new Promise((resolve) => this.flush(this.#delivered, resolve));
    if (this.#stopped) throw new Error('the tables do not follow the log any more');
    requireSpace(this.#db.path, path, purpose);
    try {
      return this.#db.snapshot(path, this.#log.featureLevel());
    } finally {
      // This reports the checkpoint of the copy, also if it has failed.
      this.#checkpoints.make();
    }
  }

  /** Has large tables written sooner, because the pages show them as they are. */
  noteReader(): void {
    if (this.#isRead) return;
    this.#isRead = true;
    this.#schedule();
  }

  /** Calls back once entry `index` has been delivered. */
  whenDelivered(index: bigint, done: () => void): void {
    if (this.#delivered >= index) {
      done();
      return;
    }
    this.#arrivals.push({ index, done });
    this.#log.hurry(index);
  }

  /** Writes the tables as soon as possible. Calls back with their last entry once they include entry `index`. */
  flush(index: bigint, done: (index: bigint) => void): void {
    this.#flush({ index, done: () => done(this.#db.appliedIndex) });
  }

  /** Like `flush`, but also calls back if the tables turn out to be locked. */
  flushUnlessLocked(index: bigint, done: () => void): void {
    this.#flush({ index, done, isOptional: true });
  }

  /**
   * Writes the backlog and makes a checkpoint. A backlog that takes too long remains in the log.
   * @param through the last committed entry, which may still wait for its group
   */
  async close(through = this.#delivered): Promise<void> {
    if (!this.#stopped && this.#backlog.loggedBytes < LONG_WRITE_BYTES) {
      const { promise, resolve } = Promise.withResolvers<unknown>();
      const late = setTimeout(resolve, CLOSE_MS);
      this.flush(through, resolve);
      await promise;
      clearTimeout(late);
    }
    if (this.#stopped) return;
    this.#cancelWork();
    this.#checkpoints.make();
    this.abandon();
  }

  /** Stops immediately. Entries that were not applied remain in the log. */
  abandon(): void {
    this.#stopped = true;
    this.#cancelWork();
    this.#checkpoints.cancel();
  }

  #flush(waiter: Waiter): void {
    this.whenDelivered(waiter.index, () => {
      this.#flushes.push(...release([waiter], this.#db.appliedIndex));
      this.#schedule();
    });
  }

  #cancelWork(): void {
    clearTimeout(this.#timer);
    clearImmediate(this.#nextSlice);
    this.#transaction?.return();
    this.#transaction = undefined;
  }

  get #isFull(): boolean {
    return this.#backlog.memoryBytes >= backlogLimit(this.#db.bytes, this.#storing.memoryBytes);
  }

  #limitLag(): void {
    const isPatient = this.#db.hasFeeds || this.#progress.isLocked;
    this.#progress.lagLimitBytes = lagLimit(this.#db.bytes, this.#storing.memoryBytes, isPatient);
  }

  #acknowledge(): void {
    if (!this.#isFull) this.#log.acknowledge(this.#delivered);
  }

  /** Groups save wake-ups, but would delay tables that are written often. */
  #regroup(): void {
    const inGroups = isCheapToWrite(this.#db.bytes) ? 'never' : 'always';
    if (inGroups !== this.#inGroups) this.#log.regroup(inGroups);
    this.#inGroups = inGroups;
  }

  #schedule(): void {
    if (this.#stopped || this.#transaction || this.#delivered <= this.#db.appliedIndex) return;
    const pauseMs = Math.max(this.#dueAt(), this.#retryAt) - performance.now();
    clearTimeout(this.#timer);
    clearImmediate(this.#nextSlice);
    if (pauseMs > 0) this.#timer = setTimeout(() => this.#guard(() => this.#work()), pauseMs);
    else this.#workSoon();
  }

  #workSoon(): void {
    this.#nextSlice = setImmediate(() => this.#guard(() => this.#work()));
  }

  #dueAt(): number {
    if (this.#firstAt === undefined || this.#progress.isLocked || this.#isFull || this.#flushes.length > 0) return 0;
    if (this.#db.hasFeeds && this.#backlog.loggedBytes >= FEED_BACKLOG_BYTES) return 0;
    // Visitors are about to ask for it, and torrent files should not wait in memory.
    if (this.#catalogueIndex > this.#db.appliedIndex) return this.#firstAt + SHORTEST_WAIT_MS;
    const wait = Math.min(waitMs(this.#db.bytes, this.#backlog.loggedBytes, this.#isRead), this.#storing.tablesWaitMs);
    const distanceMs = (this.#lastAt - this.#firstAt) / Math.max(1, this.#deliveries);
    return Math.min(this.#firstAt + wait, this.#lastAt + quietMs(distanceMs));
  }

  #work(): void {
    const outcome = this.#locks.attempt(() => this.#installSnapshot() || this.#writeSlice());
    this.#limitLag();
    if (outcome === undefined) {
      this.#waitForLock();
      return;
    }
    this.#progress.countStep();
    if (outcome.result) this.#written();
    else this.#workSoon();
  }

  #waitForLock(): void {
    this.#transaction = undefined;
    this.#progress.isWritingLong = false;
    this.#retryAt = performance.now() + LOCK_RETRY_MS;
    for (const { isOptional, done } of this.#flushes) if (isOptional) done();
    this.#flushes = this.#flushes.filter(({ isOptional }) => !isOptional);
    this.#schedule();
  }

  /** Returns false if there is none. */
  #installSnapshot(): boolean {
    if (this.#snapshot === undefined) return false;
    this.#db.restore(this.#snapshot.index, this.#snapshot.path);
    this.#snapshot = undefined;
    return true;
  }

  /** Returns true if the transaction is committed. */
  #writeSlice(): boolean {
    if (this.#transaction === undefined) {
      this.#transaction = this.#db.applyInSteps(this.#backlog.batches, this.#delivered);
      this.#progress.isWritingLong = this.#backlog.loggedBytes >= LONG_WRITE_BYTES;
      this.#firstAt = undefined;
      this.#isRead = false;
    }
    const until = performance.now() + SLICE_MS;
    while (!this.#transaction.next().done) {
      if (performance.now() >= until) return false;
    }
    this.#transaction = undefined;
    return true;
  }

  #written(): void {
    const { appliedIndex } = this.#db;
    this.#backlog.drop(appliedIndex);
    const oldest = this.#backlog.batches.at(0);
    this.#progress.appliedIndex = appliedIndex;
    this.#progress.behindSinceMs = oldest && batchTime(oldest.batch);
    this.#checkpoints.written();
    this.#progress.isWritingLong = false;
    if (this.#stopped) return;
    // This thread has received nothing during the commit, which does not mean that the changes have stopped.
    this.#lastAt = performance.now();
    this.#acknowledge();
    this.#flushes = release(this.#flushes, appliedIndex);
    this.#schedule();
  }

  #guard(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    this.abandon();
    this.#onFailure(error);
  }
}

/** Calls the waiters for entries up to `through`, and returns the others. */
function release(waiters: readonly Waiter[], through: bigint): Waiter[] {
  for (const { index, done } of waiters) if (index <= through) done();
  return waiters.filter(({ index }) => index > through);
}
