import type { CreditWindow } from '../../cluster/engine/log-messages.ts';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import type { IndexedBatch, TrackerDatabase } from '../database.ts';
import { batchTime } from '../state/operations.ts';
import type { TablesProgress } from './database-messages.ts';
import { requireSpace } from './require-space.ts';
import { LARGE_TABLES_BYTES, READER_MS, RUSH_GATHER_BYTES, RUSH_GATHER_MS, RUSH_SAMPLE_MS, Rush } from './rush.ts';
import { memoryOf } from './tables-lag.ts';

/** Maximum number of entries that wait for the tables, except in a rush. */
export const FOLLOWER_WINDOW: CreditWindow = { entries: 40_960, bytes: 15 << 20 };
/** A transaction of this size starts without a rest. It has about 370,000 changes, so a reader waits a few seconds for it. */
export const FULL_TRANSACTION: CreditWindow = { entries: 32_768, bytes: 12 << 20 };

/** A smaller one starts when its oldest entry has waited this long. Large transactions cost far less per row. */
export const GATHER_MS = 1_000;
/** The same in a private tracker, where every announce changes a row. */
const TOTALS_GATHER_MS = 4_000;
/** While transactions are this short, there is no need to gather entries. */
const SHORT_WORK_MS = 5;
const SHORT_GATHER_MS = 50;
/**
 * Nearly every change of a small transaction writes pages of its own. So the tables gather this many times as long as the last
 * transaction took, up to a limit, while entries keep arriving.
 */
const GATHER_PER_WORK = 20;
export const LONGEST_GATHER_MS = 10_000;

/** A checkpoint follows when a transaction leaves more than this in the WAL. A single transaction may write more. */
export const CHECKPOINT_WAL_BYTES = 32 << 20;
/**
 * After this long without entries a smaller WAL is enough for a checkpoint, so that its disk space is freed soon after a rush.
 */
export const IDLE_WAL_BYTES = 4 << 20;
const IDLE_MS = 500;
/** The longest time between checkpoints, since the log can only be trimmed up to the last one. */
export const CHECKPOINT_MS = 10_000;

/** The part of the log that the tables need. */
export interface FollowedLog {
  /** The feature level of the cluster. */
  featureLevel(): number;
  /** Entries up to `index` are in the tables, or gathered in a rush, so more may be delivered. */
  acknowledge(index: bigint): void;
  /** Entries up to `index` are durable in the tables. */
  trimmable(index: bigint): void;
}

/**
 * Applies the log to the tables without slowing down the instance: it uses large transactions, and after each one it rests as
 * long as the transaction took. `flush` skips the rest, and so does a backlog. The tables gather for seconds under load, and large ones
 * for minutes in a rush (rush.ts).
 */
export class DatabaseFollower {
  readonly #db: TrackerDatabase;
  readonly #progress: TablesProgress;
  readonly #log: FollowedLog;
  readonly #fail: (error: unknown) => void;
  #pending: IndexedBatch[] = [];
  /** The length of their batches, and all the memory that they take. */
  #pendingBytes = 0;
  #pendingMemory = 0;
  readonly #rush = new Rush();
  /** Until when somebody is likely to read the tables again; `performance.now()`. */
  #readUntil = 0;
  /** The last entry that was delivered. */
  #delivered: bigint;
  #flushes: { index: bigint; done: (index: bigint) => void }[] = [];
  #timer: NodeJS.Timeout | undefined;
  #idleTimer: NodeJS.Timeout | undefined;
  readonly #checkpointTimer: NodeJS.Timeout;
  /** When the oldest waiting entry arrived, and until when to rest; `performance.now()`. */
  #oldest = 0;
  #restUntil = 0;
  /** Duration of the last transaction. */
  #workMs = 0;
  #stopped = false;

  /** @param fail is called once if something fails. The tables are not changed after that. */
  constructor(db: TrackerDatabase, progress: TablesProgress, log: FollowedLog, fail: (error: unknown) => void) {
    this.#db = db;
    this.#progress = progress;
    this.#log = log;
    this.#fail = fail;
    this.#delivered = db.appliedIndex;
    progress.appliedIndex = db.appliedIndex;
    this.#checkpointTimer = setInterval(() => this.#guard(() => this.#checkpoint()), CHECKPOINT_MS);
  }

  apply(index: bigint, batch: Uint8Array): void {
    this.#pending.push({ index, batch });
    this.#pendingBytes += batch.length;
    this.#pendingMemory += memoryOf(batch);
    this.#guard(() => this.#rush.add(batchTime(batch), batch.length));
  }

  delivered(index: bigint): void {
    clearTimeout(this.#idleTimer);
    if (this.#delivered === this.#db.appliedIndex) this.#oldest = performance.now();
    this.#delivered = index;
    if (this.#gathersLong) {
      this.#progress.isInRush = true;
      this.#log.acknowledge(index);
    }
    this.#schedule();
  }

  /**
   * Replaces the tables by a snapshot, because the log no longer has the entries after them. The snapshot includes all waiting
   * entries.
   * @throws {StorageError} if this fails; the tables are then unchanged
   */
  restore(index: bigint, path: string): void {
    if (this.#stopped) return;
    for (const { batch } of this.#takePending()) freeBuffer(batch);
    this.#progress.isInRush = false;
    this.#db.restore(index, path);
    this.#delivered = index;
    this.#progress.appliedIndex = index;
    this.#digested(index);
  }

  /**
   * Writes a copy of the tables for another instance into a new file.
   * @returns the last log entry in the copy
   * @throws {StorageError} if this fails; the file then does not exist
   */
  async snapshot(path: string): Promise<bigint> {
    // The receiver needs the log from the copy on, and the log keeps only so much for it.
    if (this.#progress.isInRush) this.#work();
    requireSpace(this.#db.path, path, 'snapshot');
    return this.copy(path);
  }

  /** Like `snapshot`, for any purpose. Does not check first whether the disk has room for the log, too. */
  copy(path: string): bigint {
    if (this.#stopped) throw new Error('the tables do not follow the log any more');
    const index = this.#db.snapshot(path, this.#log.featureLevel());
    this.#checkpointed();
    return index;
  }

  /** Calls back once entry `index` is in the tables, without resting before. */
  flush(index: bigint, done: (index: bigint) => void): void {
    this.#readUntil = performance.now() + READER_MS;
    if (this.#db.appliedIndex >= index) {
      done(this.#db.appliedIndex);
      return;
    }
    this.#flushes.push({ index, done });
    this.#schedule();
  }

  /** Applies all delivered entries and makes a checkpoint. Those of a rush would take long, and remain in the log. */
  close(): void {
    if (this.#stopped) return;
    if (!this.#progress.isInRush) this.#work();
    this.#guard(() => this.#checkpoint());
    this.#stop();
  }

  /** Stops immediately. Entries that were not applied remain in the log. */
  abandon(): void {
    this.#stop();
  }

  #stop(): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
    clearTimeout(this.#idleTimer);
    clearInterval(this.#checkpointTimer);
  }

  #schedule(): void {
    if (this.#stopped || this.#delivered <= this.#db.appliedIndex) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#work(), this.#pause());
  }

  get #gathersLong(): boolean {
    if (!this.#rush.isOn || this.#flushes.length > 0 || this.#db.bytes < LARGE_TABLES_BYTES) return false;
    const now = performance.now();
    return now >= this.#readUntil && now < this.#oldest + RUSH_GATHER_MS && this.#pendingMemory < RUSH_GATHER_BYTES;
  }

  /** Milliseconds until the next transaction is due. */
  #pause(): number {
    const now = performance.now();
    if (this.#gathersLong) return Math.min(RUSH_SAMPLE_MS, this.#oldest + RUSH_GATHER_MS - now);
    if (this.#isFull || this.#flushes.some(({ index }) => index <= this.#delivered)) return 0;
    return Math.max(0, Math.max(this.#gatherUntil(now), this.#restUntil) - now);
  }

  get #isFull(): boolean {
    const entries = this.#delivered - this.#db.appliedIndex;
    return this.#pendingBytes >= FULL_TRANSACTION.bytes || entries >= FULL_TRANSACTION.entries;
  }

  /** When the waiting entries are due if no other one arrives. */
  #gatherUntil(now: number): number {
    if (this.#workMs < SHORT_WORK_MS) return this.#oldest + SHORT_GATHER_MS;
    const usual = this.#oldest + (this.#db.writesTotals ? TOTALS_GATHER_MS : GATHER_MS);
    const long = this.#oldest + Math.min(GATHER_PER_WORK * this.#workMs, LONGEST_GATHER_MS);
    return Math.max(usual, Math.min(long, now + GATHER_MS));
  }

  #work(): void {
    if (this.#stopped) return;
    const through = this.#delivered;
    const batches = this.#takePending();
    const start = performance.now();
    this.#guard(() => {
      this.#db.applyBatches(batches, through);
      this.#progress.appliedIndex = through;
      if (this.#db.walBytes > CHECKPOINT_WAL_BYTES) this.#checkpoint();
    });
    this.#progress.isInRush = false;
    if (this.#stopped) return;
    const end = performance.now();
    this.#workMs = end - start;
    this.#restUntil = end + this.#workMs;
    for (const { batch } of batches) freeBuffer(batch);
    this.#digested(through);
    if (this.#db.walBytes > IDLE_WAL_BYTES && this.#delivered === through) {
      this.#idleTimer = setTimeout(() => this.#guard(() => this.#checkpoint()), IDLE_MS);
    }
  }

  #takePending(): IndexedBatch[] {
    const batches = this.#pending;
    this.#pending = [];
    this.#pendingBytes = 0;
    this.#pendingMemory = 0;
    return batches;
  }

  /** Everything up to `through` is in the tables: tells the log and those who wait for a flush. */
  #digested(through: bigint): void {
    this.#log.acknowledge(through);
    const flushes = this.#flushes;
    this.#flushes = flushes.filter(({ index }) => index > through);
    for (const { index, done } of flushes) if (index <= through) done(through);
  }

  #checkpoint(): void {
    if (this.#stopped || this.#db.durableIndex === this.#db.appliedIndex) return;
    if (this.#db.checkpoint()) this.#checkpointed();
  }

  #checkpointed(): void {
    this.#progress.durableIndex = this.#db.durableIndex;
    this.#log.trimmable(this.#db.durableIndex);
  }

  #guard(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.#stop();
      this.#fail(error);
    }
  }
}
