import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import {
  closeQuietly,
  openSqliteFile,
  requireLevel,
  type SqliteFormat,
  StorageError,
  storageError,
} from '../../runtime/files/sqlite-file.ts';
import { forgetCheckpoints } from '../../runtime/files/wal-file.ts';
import { LogFailedError, type MemberId } from '../replicated-log.ts';
import { entryChecksum } from './entry-checksum.ts';
import type { LogEntry } from './log-entry.ts';
import { LOG_PAGE_BYTES, useSmallPages } from './migrations/small-pages.ts';
import { type PackedEntries, PackedReader } from './packed-entries.ts';
import { readPromise, savePromise } from './promise-table.ts';
import { WalSync } from './wal-sync.ts';

/** Raft's hard state. It must be on disk before any message that depends on it is sent (Raft §5.2). */
export interface HardState {
  readonly term: number;
  readonly vote: MemberId | undefined;
  /** The longest time, in ms, for which this voter may have promised to elect no other master; missing if it is the usual one. */
  readonly promiseMs?: number;
}

/** The identity of this disk. A member that loses its disk returns as a new member. */
export interface Identity {
  readonly cluster: string;
  readonly clusterUuid: string;
  readonly member: MemberId;
  /** How often this disk was opened, including this time. */
  readonly bootCount: number;
}

/** The entry before the oldest one in the log, and the members of the cluster as of that entry. */
export interface LogBase {
  readonly index: number;
  readonly term: number;
  /** In the engine's own format; empty if there is none. */
  readonly membership: string;
}

/** Changes that one transaction and one sync write to disk, in this order. */
export interface LogChange {
  readonly hardState?: HardState | null;
  /** Remove the entries from this index on (a conflict of terms, Raft §5.3). */
  readonly truncateFrom?: number | null;
  /** Begin the log after a snapshot. Later entries are kept only with `keepLater`. */
  readonly reset?: { readonly base: LogBase; readonly keepLater: boolean } | null;
  /** Entries to append after the last remaining one. */
  readonly entries?: readonly LogEntry[];
  /** The feature level that a program must support to read this. */
  readonly level?: number;
}

export const LOG_FILE = 'log.db';
/** Marks the data folder of an instance whose log is in etcd. */
export const ETCD_FILE = 'etcd.db';

/** The WAL is moved into the file after about this many bytes have been appended. */
export const LOG_CHECKPOINT_BYTES = 8 << 20;

/**
 * The durable log of one instance, `log.db`: term, vote, identity and entries.
 *
 * Every method is synchronous, and all its changes are on disk when it returns (except trimming, which nothing relies on). After
 * a failure the store refuses everything, because the content of the disk is known only after a restart. The connection holds the
 * file's lock, so a second instance cannot use the same folder.
 */
export class LogStore {
  readonly #path: string;
  #identity: Identity;
  readonly #db: DatabaseSync;
  readonly #wal: WalSync;
  readonly #begin: StatementSync;
  readonly #commit: StatementSync;
  readonly #insert: StatementSync;
  readonly #packed: PackedReader;
  readonly #trim: StatementSync;
  readonly #truncate: StatementSync;
  readonly #saveHardState: StatementSync;
  readonly #saveBase: StatementSync;
  #hardState: HardState;
  #base: LogBase;
  #genesis: string;
  #lastIndex: number;
  #uncheckpointedBytes = 0;
  #failure: LogFailedError | undefined;
  #closed = false;

  /**
   * Opens the log in `folder`, and creates both if they do not exist.
   * @param level the highest feature level that this program supports
   * @throws {StorageError} if the file is foreign, newer, corrupt, unwritable or in use
   */
  static open(folder: string, cluster: string, level = 1): LogStore {
    const path = join(folder, LOG_FILE);
    if (existsSync(join(folder, ETCD_FILE))) {
      throw new StorageError(
        'FOREIGN_FILE',
        folder,
        `the data folder ${folder} belongs to an instance that keeps its log in etcd; ` +
          'start it with --engine etcd, or choose another data folder',
      );
    }
    const db = openSqliteFile(path, { ...FORMAT, level });
    try {
      return new LogStore(path, db, cluster);
    } catch (error) {
      closeQuietly(db);
      throw storageError(path, FORMAT.what, error);
    }
  }

  private constructor(path: string, db: DatabaseSync, cluster: string) {
    this.#path = path;
    this.#db = db;
    useSmallPages(db);
    this.#identity = bootIdentity(path, db, cluster);
    const state = db
      .prepare('SELECT term, vote, base_index, base_term, base_membership, genesis FROM STATE')
      .get() as unknown as StateRow;
    const promiseMs = readPromise(db);
    this.#hardState = {
      term: state.term,
      vote: state.vote ?? undefined,
      ...(promiseMs !== undefined && { promiseMs }),
    };
    this.#base = { index: state.base_index, term: state.base_term, membership: state.base_membership };
    this.#genesis = state.genesis;
    const range = db
      .prepare('SELECT min(idx) AS first, max(idx) AS last, count(*) AS count FROM ENTRY')
      .get() as unknown as {
      first: number | null;
      last: number | null;
      count: number;
    };
    this.#lastIndex = range.last ?? state.base_index;
    if (range.count > 0 && (range.first !== this.firstIndex || range.count !== this.#lastIndex - state.base_index)) {
      throw new StorageError(
        'CORRUPT_FILE',
        path,
        `the log at ${path} lacks entries between ${this.firstIndex} and ${this.#lastIndex}; ` +
          'move the whole data folder away and start again with an empty one, or restore a copy',
      );
    }
    this.#begin = db.prepare('BEGIN IMMEDIATE');
    this.#commit = db.prepare('COMMIT');
    this.#insert = db.prepare('INSERT INTO ENTRY (idx, term, kind, crc, batch) VALUES (?, ?, ?, ?, ?)');
    this.#packed = new PackedReader(db);
    this.#trim = db.prepare('DELETE FROM ENTRY WHERE idx <= ?');
    this.#truncate = db.prepare('DELETE FROM ENTRY WHERE idx >= ?');
    this.#saveHardState = db.prepare('UPDATE STATE SET term = ?, vote = ?');
    this.#saveBase = db.prepare('UPDATE STATE SET base_index = ?, base_term = ?, base_membership = ?');
    db.exec('PRAGMA synchronous = NORMAL');
    this.#wal = new WalSync(path);
  }

  get identity(): Identity {
    return this.#identity;
  }

  get base(): LogBase {
    return this.#base;
  }

  /** The oldest entry in the log; `lastIndex + 1` if the log is empty. */
  get firstIndex(): number {
    return this.#base.index + 1;
  }

  get lastIndex(): number {
    return this.#lastIndex;
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  /** The engine's record of the founding of the cluster; empty if there is none. */
  get genesis(): string {
    return this.#genesis;
  }

  /**
   * Makes a change durable, either completely or not at all.
   * @throws {LogFailedError} if it failed; no part of it may be acknowledged
   */
  write({ hardState, truncateFrom, reset, entries = [], level = 1 }: LogChange): void {
    if (typeof truncateFrom === 'number' && truncateFrom < this.firstIndex) {
      throw new RangeError(`entry ${truncateFrom} was trimmed and cannot be taken back`);
    }
    let last = this.#lastIndex;
    let bytes = TRANSACTION_OVERHEAD_BYTES;
    this.#transaction(() => {
      if (level > 1) requireLevel(this.#db, level);
      if (hardState) this.#saveHardState.run(hardState.term, hardState.vote ?? null);
      const promiseMs = hardState?.promiseMs;
      if (promiseMs !== undefined && promiseMs !== this.#hardState.promiseMs) savePromise(this.#db, promiseMs);
      if (typeof truncateFrom === 'number' && truncateFrom <= last) {
        this.#truncate.run(truncateFrom);
        last = truncateFrom - 1;
      }
      if (reset) {
        this.#saveBase.run(reset.base.index, reset.base.term, reset.base.membership);
        this.#trim.run(reset.keepLater ? reset.base.index : Number.MAX_SAFE_INTEGER);
        last = reset.keepLater ? Math.max(last, reset.base.index) : reset.base.index;
      }
      for (const entry of entries) {
        if (entry.index !== ++last) throw new RangeError(`entry ${entry.index} does not follow entry ${last - 1}`);
        this.#insert.run(entry.index, entry.term, entry.kind, checksum(entry), entry.batch);
        bytes += entry.batch.length + ENTRY_OVERHEAD_BYTES;
      }
    });
    if (hardState) this.#hardState = hardState;
    if (reset) this.#base = reset.base;
    this.#lastIndex = last;
    this.#uncheckpointedBytes += bytes;
  }

  /**
   * Stores the progress of the founding of the cluster. With `cluster`, the founding is complete and the log belongs to that
   * cluster.
   * @param cluster its UUID, and the membership that its log begins with
   * @throws {LogFailedError}
   */
  saveGenesis(genesis: string, cluster?: { readonly uuid: string; readonly membership: string }): void {
    this.#transaction(() => {
      this.#db.prepare('UPDATE STATE SET genesis = ?').run(genesis);
      if (!cluster) return;
      this.#db.prepare('UPDATE STATE SET cluster_uuid = ?').run(cluster.uuid);
      if (this.#base.index === 0) this.#saveBase.run(0, 0, cluster.membership);
    });
    this.#genesis = genesis;
    if (!cluster) return;
    this.#identity = { ...this.#identity, clusterUuid: cluster.uuid };
    if (this.#base.index === 0) this.#base = { index: 0, term: 0, membership: cluster.membership };
  }

  /**
   * Gives this disk, which belongs to no cluster yet, a new identity. The old identity is never used again.
   * @throws {LogFailedError}
   */
  renewIdentity(): void {
    const identity = { ...this.#identity, member: randomUUID(), clusterUuid: randomUUID(), bootCount: 0 };
    this.#transaction(() => {
      this.#db
        .prepare(`UPDATE STATE SET member = ?, cluster_uuid = ?, boot_count = 0, genesis = ''`)
        .run(identity.member, identity.clusterUuid);
    });
    this.#identity = identity;
    this.#genesis = '';
  }

  /**
   * Returns all entries in pieces of about `maxBytes`. The log must not change in the meantime.
   * @throws {LogFailedError} if an entry is damaged
   */
  *readPacked(maxBytes: number): Generator<PackedEntries, void> {
    this.#refuseUnlessOpen();
    try {
      yield* this.#packed.read(this.firstIndex, maxBytes);
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /**
   * Removes the entries up to `index`. Later entries reuse their pages. This has no sync of its own: entries that reappear after
   * a power cut are harmless.
   * @param membership the members of the cluster as of `index`, in the engine's own format
   * @throws {LogFailedError}
   */
  trimTo(index: number, membership: string): void {
    this.#refuseUnlessOpen();
    if (index < this.firstIndex) return;
    if (index > this.#lastIndex)
      throw new RangeError(`entry ${index} is not in the log; it ends at ${this.#lastIndex}`);
    let term = 0;
    this.#transaction(() => {
      ({ term } = this.#db.prepare('SELECT term FROM ENTRY WHERE idx = ?').get(index) as { term: number });
      this.#saveBase.run(index, term, membership);
      this.#trim.run(index);
    }, 'unsynced');
    this.#base = { index, term, membership };
    this.#uncheckpointedBytes += TRANSACTION_OVERHEAD_BYTES;
  }

  /** True if enough was appended for `checkpoint` to be worth its syncs. */
  get wantsCheckpoint(): boolean {
    return this.#uncheckpointedBytes >= LOG_CHECKPOINT_BYTES;
  }

  /**
   * Moves the WAL into the file, to limit the size of the WAL and the duration of a restart. It is not part of `write`, because
   * no acknowledgement should wait for it.
   * @throws {LogFailedError}
   */
  checkpoint(): void {
    this.#refuseUnlessOpen();
    try {
      this.#db.exec('PRAGMA wal_checkpoint(PASSIVE)');
      this.#uncheckpointedBytes = 0;
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /** Moves the WAL into the file and releases the lock. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#wal.close();
    if (this.#failure === undefined) {
      this.#db.close();
      return;
    }
    // Closing tries another checkpoint, which may fail too.
    forgetCheckpoints(this.#path);
    closeQuietly(this.#db);
    forgetCheckpoints(this.#path);
  }

  #transaction(body: () => void, durability: 'synced' | 'unsynced' = 'synced'): void {
    this.#refuseUnlessOpen();
    try {
      this.#begin.run();
      body();
      this.#commit.run();
      if (durability === 'synced') this.#wal.sync();
    } catch (error) {
      throw this.#fail(error);
    }
  }

  #fail(error: unknown): LogFailedError {
    if (this.#failure) return this.#failure;
    const cause = storageError(this.#path, FORMAT.what, error);
    this.#failure = new LogFailedError(cause.message, { cause });
    try {
      if (this.#db.isTransaction) this.#db.exec('ROLLBACK');
    } catch {
      // The transaction was not committed, and the store refuses everything from here on. The first failure is the one to report.
    }
    return this.#failure;
  }

  #refuseUnlessOpen(): void {
    if (this.#failure) throw this.#failure;
    if (this.#closed) throw new LogFailedError(`${FORMAT.what} at ${this.#path} is closed`);
  }
}

interface StateRow {
  term: number;
  vote: string | null;
  base_index: number;
  base_term: number;
  base_membership: string;
  genesis: string;
}

/** Roughly what a row and a transaction add to the WAL besides the batch. It only affects when a checkpoint is due. */
const ENTRY_OVERHEAD_BYTES = 64;
const TRANSACTION_OVERHEAD_BYTES = 2_048;

const FORMAT: SqliteFormat = {
  what: 'the log',
  applicationId: 0x53574c47, // "SWLG"
  version: 2,
  // EXCLUSIVE keeps a second instance out, and keeps the WAL's index in memory instead of a file. Checkpoints run only on
  // request, so that they never delay a write. FULL holds only while the file is opened, see wal-sync.ts.
  pragmas: `PRAGMA locking_mode = EXCLUSIVE;
    PRAGMA page_size = ${LOG_PAGE_BYTES};
    PRAGMA synchronous = FULL;
    PRAGMA wal_autocheckpoint = 0;
    PRAGMA journal_size_limit = ${2 * LOG_CHECKPOINT_BYTES};
    PRAGMA cache_size = -1024;
    PRAGMA temp_store = MEMORY;`,
  // base_index and base_term describe the entry before the oldest one in the log.
  schema: `CREATE TABLE STATE (
      only INTEGER PRIMARY KEY CHECK (only = 1),
      cluster TEXT NOT NULL,
      cluster_uuid TEXT NOT NULL,
      member TEXT NOT NULL,
      boot_count INTEGER NOT NULL,
      term INTEGER NOT NULL,
      vote TEXT,
      base_index INTEGER NOT NULL,
      base_term INTEGER NOT NULL,
      base_membership TEXT NOT NULL,
      genesis TEXT NOT NULL
    );
    CREATE TABLE ENTRY (
      idx INTEGER PRIMARY KEY,
      term INTEGER NOT NULL,
      kind INTEGER NOT NULL,
      crc INTEGER NOT NULL,
      batch BLOB NOT NULL
    );`,
};

/** Creates the identity of an empty disk, or counts another boot of a known one. */
function bootIdentity(path: string, db: DatabaseSync, cluster: string): Identity {
  db.exec('BEGIN IMMEDIATE');
  db.prepare(
    `INSERT INTO STATE VALUES (1, ?, ?, ?, 1, 0, NULL, 0, 0, '', '')
     ON CONFLICT (only) DO UPDATE SET boot_count = boot_count + 1`,
  ).run(cluster, randomUUID(), randomUUID());
  const row = db.prepare('SELECT cluster, cluster_uuid, member, boot_count FROM STATE').get() as unknown as {
    cluster: string;
    cluster_uuid: string;
    member: string;
    boot_count: number;
  };
  if (row.cluster !== cluster) {
    throw new StorageError(
      'FOREIGN_FILE',
      path,
      `the log at ${path} belongs to the cluster "${row.cluster}", not "${cluster}"; ` +
        'start with that name, or choose another data folder',
    );
  }
  db.exec('COMMIT');
  return { cluster: row.cluster, clusterUuid: row.cluster_uuid, member: row.member, bootCount: row.boot_count };
}

function checksum({ index, term, kind, batch }: LogEntry): number {
  return entryChecksum(index, term, kind, batch);
}
