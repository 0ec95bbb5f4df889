import { closeSync, openSync } from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';
import {
  closeKeepingWal,
  closeQuietly,
  corruption,
  isEarlierRunSynced,
  openSqliteFile,
  StorageError,
  storageError,
} from '../../../runtime/files/sqlite-file.ts';
import { walBytes } from '../../../runtime/files/wal-file.ts';
import { NEWEST_LEVEL } from '../../base/feature-levels.ts';
import { BatchError, OP_CONTENT } from '../../base/log/operations.ts';
import { readFileBytes } from '../catalogue/catalogue-tables.ts';
import { prepareWithBigInts, type Statement } from '../sql/statement.ts';
import { hasPrivateTables } from '../users/private-tables.ts';
import { createNameIndex } from './contents-by-name.ts';
import { DatabaseWriter } from './database-writer.ts';
import { CACHE_KIB, TABLES_FORMAT, WAL_KEPT_BYTES } from './schema.ts';
import { readMeta } from './table-loader.ts';
import { copyTables, replaceTables } from './tables-snapshot.ts';
import { type IndexedBatch, visitOperations } from './visit-operations.ts';

/** How long a copy waits for readers of an older state. */
const READER_WAIT_MS = 2_000;
const LONG_WAL_BYTES = 4 * WAL_KEPT_BYTES;

/**
 * The DB Manager: keeps the SQLite tables PEER_INFO, CONTENTS and SWARM up to date from the log.
 *
 * This is the only connection that writes the file. Do not use it after an error other than IN_USE. The tables then show the last committed
 * transaction, and the log still has all later entries.
 */
export class TrackerDatabase {
  readonly path: string;
  /** The cluster time of the last change that the tables had when they were opened. */
  readonly openedTimeMs: number;
  readonly #db: DatabaseSync;
  #writer: DatabaseWriter;
  readonly #saveMeta: Statement;
  readonly #size: Statement;
  #appliedIndex: bigint;
  #durableIndex: bigint;
  #bytes = 0;
  /**
   * The file, opened for copies. It stays open, because closing any descriptor of a file drops the POSIX locks of the whole process.
   * Another program would then take itself for the last user, and delete the WAL (sqlite.org/howtocorrupt.html, section 2.2).
   */
  #descriptor: number | undefined;
  #hasFeeds = false;
  #checkpointFailure: StorageError | undefined;
  #closed = false;

  /**
   * Opens the tables at `path`, or creates them if there is no file.
   * @throws {StorageError} if the file is foreign, newer, corrupt or not writable
   */
  static open(path: string): TrackerDatabase {
    const db = openSqliteFile(path, TABLES_FORMAT);
    try {
      createNameIndex(db);
      return new TrackerDatabase(path, db);
    } catch (error) {
      closeQuietly(db);
      throw storageError(path, TABLES_FORMAT.what, error);
    }
  }

  private constructor(path: string, db: DatabaseSync) {
    this.path = path;
    this.#db = db;
    this.#writer = new DatabaseWriter(db);
    this.#saveMeta = prepareWithBigInts(db, 'UPDATE META SET applied_index = ?, cluster_time = max(cluster_time, ?)');
    this.#size = prepareWithBigInts(
      db,
      'SELECT (page_count - freelist_count) * page_size AS bytes FROM pragma_page_count, pragma_freelist_count, pragma_page_size',
    );
    const meta = readMeta(db);
    this.#appliedIndex = meta.appliedIndex;
    this.openedTimeMs = meta.clusterTimeMs;
    // After a crash of the process, data in the WAL may not have been synced. A power failure could still destroy it.
    this.#durableIndex = 0n;
    this.#measure();
  }

  /** Whether these are, or once were, the tables of a private tracker. */
  get hasFeeds(): boolean {
    return this.#hasFeeds;
  }

  /** True between the steps of `applyInSteps`. */
  get isWriting(): boolean {
    return this.#db.isTransaction;
  }

  /** The last log entry included in the tables. */
  get appliedIndex(): bigint {
    return this.#appliedIndex;
  }

  /** The last log entry that the tables keep even after a power failure; 0 until the first checkpoint. */
  get durableIndex(): bigint {
    return this.#durableIndex;
  }

  /** The size of the tables, including new pages in the WAL. Torrent files do not count, because no announce rewrites them. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Applies batches in one transaction. Many batches together cost less. Batches up to `appliedIndex` are skipped.
   * @param through the new `appliedIndex`, if entries without a batch follow the last batch
   * @throws {StorageError} if writing fails; nothing was applied
   * @throws {BatchError} if a batch cannot be read; nothing was applied
   */
  applyBatches(batches: readonly IndexedBatch[], through?: bigint): void {
    for (const _ of this.applyInSteps(batches, through));
  }

  /** Does the same in short steps, between which other connections see the former tables. Ending early rolls back. */
  *applyInSteps(batches: readonly IndexedBatch[], through?: bigint): Generator<void, void> {
    const index = through ?? batches.at(-1)?.index ?? this.#appliedIndex;
    if (index <= this.#appliedIndex) return;
    try {
      this.#db.exec('BEGIN IMMEDIATE');
      const fresh = batches.filter((each) => each.index > this.#appliedIndex);
      const cacheKib = cacheKibFor(fresh);
      const isLarge = cacheKib > CACHE_KIB;
      if (isLarge) this.#db.exec(`PRAGMA cache_size = -${cacheKib}`);
      const time = yield* this.#writer.applyInSteps(fresh.map(({ batch }) => batch));
      this.#saveMeta.run(Number(index), time ?? 0);
      this.#measure();
      this.#db.exec('COMMIT');
      if (isLarge) this.#db.exec(`PRAGMA cache_size = -${CACHE_KIB}`);
    } catch (error) {
      if (error instanceof BatchError) throw error;
      throw storageError(this.path, TABLES_FORMAT.what, error);
    } finally {
      this.#rollBack();
    }
    this.#appliedIndex = index;
  }

  /** Size of the WAL in bytes. */
  get walBytes(): number {
    return walBytes(this.path);
  }

  /**
   * Moves the WAL into the tables and syncs them, as far as current readers allow.
   * @returns true if the whole WAL was moved; `durableIndex` then equals `appliedIndex`
   * @throws {StorageError} if reading or writing fails
   */
  checkpoint(): boolean {
    if (!this.#checkpoint('PASSIVE')) return false;
    // SQLite would shorten the WAL only at the next change. After a large transaction it is as large as the tables.
    if (this.walBytes > LONG_WAL_BYTES) this.#checkpoint('TRUNCATE');
    return true;
  }

  /**
   * Copies the tables as of `appliedIndex` into a new file, and makes everything up to that entry durable. Waits for readers
   * of an older state.
   * @param featureLevel the level of the cluster. Any program that supports it can read the copy
   * @returns `appliedIndex`
   * @throws {StorageError} if the copy fails; the new file does not exist then
   */
  snapshot(path: string, featureLevel = NEWEST_LEVEL): bigint {
    // Only FULL needs the write lock, which another program may hold.
    if (!this.#checkpoint('PASSIVE') && !this.#checkpoint('FULL')) {
      const reason = `a reader blocked the copy of ${TABLES_FORMAT.what} at ${this.path}; try again`;
      throw new StorageError('IN_USE', this.path, reason);
    }
    this.#descriptor ??= openSync(this.path, 'r');
    copyTables(this.#descriptor, path, featureLevel);
    return this.#appliedIndex;
  }

  /**
   * Replaces the tables with those of a snapshot, atomically for readers and in case of a crash.
   * @param index the last log entry included in the snapshot
   * @throws {StorageError} if this fails; the tables are unchanged
   */
  restore(index: bigint, snapshot: string): void {
    replaceTables(this.#db, this.path, snapshot, index);
    this.#measure();
    this.#appliedIndex = index;
  }

  /**
   * Checks the structure of the whole file.
   * @throws {StorageError} if the file is damaged
   */
  check(): void {
    try {
      const [problem] = Object.values(this.#db.prepare('PRAGMA quick_check(1)').get() ?? {});
      // SQLite reports a problem in several lines. Join them.
      if (problem !== 'ok') throw corruption(String(problem).replaceAll(/\s+/g, ' '));
    } catch (error) {
      throw storageError(this.path, TABLES_FORMAT.what, error);
    }
  }

  /** Moves the WAL into the tables and closes the file. Can be called twice. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    if (this.#checkpointFailure) closeKeepingWal(this.#db, this.path);
    else closeQuietly(this.#db);
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
  }

  #measure(): void {
    this.#bytes = Number(this.#size.get()!.bytes) - readFileBytes(this.#db);
    this.#hasFeeds ||= hasPrivateTables(this.#db);
  }

  /** @param mode `FULL` waits for readers of an older state */
  #checkpoint(mode: 'PASSIVE' | 'FULL' | 'TRUNCATE'): boolean {
    // A second sync would succeed without writing the pages that the first one lost.
    if (this.#checkpointFailure) throw this.#checkpointFailure;
    try {
      if (!isEarlierRunSynced(this.#db, this.path)) return false;
      if (mode === 'FULL') this.#db.exec(`PRAGMA busy_timeout = ${READER_WAIT_MS}`);
      const row = this.#db.prepare(`PRAGMA wal_checkpoint(${mode})`).get() as Record<
        'busy' | 'log' | 'checkpointed',
        number
      >;
      this.#db.exec('PRAGMA busy_timeout = 0');
      const complete = row.busy === 0 && row.log === row.checkpointed;
      if (complete) this.#durableIndex = this.#appliedIndex;
      return complete;
    } catch (error) {
      this.#checkpointFailure = storageError(this.path, TABLES_FORMAT.what, error);
      throw this.#checkpointFailure;
    }
  }

  #rollBack(): void {
    try {
      if (!this.#db.isTransaction) return;
      this.#db.exec(`ROLLBACK; PRAGMA cache_size = -${CACHE_KIB}`);
      // The writer remembers rows and tables of that transaction.
      this.#writer = new DatabaseWriter(this.#db);
    } catch {
      // An uncommitted transaction has no effect, so this failure can be ignored. The caller reports the first one.
    }
  }
}

/**
 * Returns the page cache that a transaction needs. Its rows come in the order of the tables, so a small one is enough. But they do not come
 * in the order of the index of names, where each name would read and write a page. The cache never exceeds the size of the batches.
 * @throws {BatchError}
 */
function cacheKibFor(batches: readonly IndexedBatch[]): number {
  const kib = batches.reduce((bytes, { batch }) => bytes + batch.length, 0) >> 10;
  if (kib <= CACHE_KIB) return CACHE_KIB;
  let names = 0;
  visitOperations(batches, (batch, at) => {
    if (batch[at] === OP_CONTENT) names++;
  });
  return Math.min(names * PAGE_KIB, kib);
}

const PAGE_KIB = 4;
