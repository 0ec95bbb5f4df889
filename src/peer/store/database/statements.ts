import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { closeKeepingWal, closeQuietly, storageError } from '../../../runtime/files/sqlite-file.ts';
import { forgetCheckpoints, rewriteWal } from '../../../runtime/files/wal-file.ts';
import { PEER_FORMAT } from './database-format.ts';

type SqlValue = string | number | Uint8Array | null;

/** SQLite's own default, about 4 MiB. */
const CHECKPOINT_PAGES = 1_000;

/** Runs SQL in `peer.db`, and prepares each statement once. Methods throw `StorageError`. */
export class Statements {
  readonly #path: string;
  readonly #db: DatabaseSync;
  readonly #onWrite: () => void;
  readonly #prepared = new Map<string, StatementSync>();
  /** True after an error of the disk, until the WAL has been written again. */
  #mayLackPages = false;

  /** @param onWrite is called before each `run` */
  constructor(path: string, db: DatabaseSync, onWrite: () => void) {
    this.#path = path;
    this.#db = db;
    this.#onWrite = onWrite;
  }

  /** Within another transaction, it becomes a part of that one. */
  transaction(act: () => void): void {
    this.guard(() => this.atomically(act));
  }

  /** Like `transaction`, but passes on the errors of `act` as they are. */
  atomically<Result>(act: () => Result): Result {
    if (this.isInTransaction) return act();
    this.#prepareWrite();
    this.#exec('BEGIN IMMEDIATE');
    try {
      const result = act();
      this.#exec('COMMIT');
      return result;
    } catch (error) {
      if (this.isInTransaction) this.#exec('ROLLBACK');
      throw error;
    }
  }

  get isInTransaction(): boolean {
    return this.guard(() => this.#db.isTransaction);
  }

  all<Row = Record<string, unknown>>(sql: string, ...values: SqlValue[]): Row[] {
    return this.guard(() => this.#prepare(sql).all(...values) as Row[]);
  }

  /** Returns the first column of the first row; undefined if there is no row, or for NULL. */
  value<Value>(sql: string, ...values: SqlValue[]): Value | undefined {
    return (Object.values(this.all(sql, ...values)[0] ?? {})[0] ?? undefined) as Value | undefined;
  }

  parsed<Value>(json: string | null | undefined): Value | undefined {
    return typeof json === 'string' ? this.guard(() => JSON.parse(json)) : undefined;
  }

  run(sql: string, ...values: SqlValue[]): void {
    this.#onWrite();
    this.#prepareWrite();
    this.guard(() => this.#prepare(sql).run(...values));
  }

  guard<Result>(act: () => Result): Result {
    try {
      return act();
    } catch (error) {
      const problem = storageError(this.#path, PEER_FORMAT.what, error);
      this.#mayLackPages ||= problem.code === 'STORAGE_FAILED' || problem.code === 'DISK_FULL';
      throw problem;
    }
  }

  /** Closes the connection. Can be called twice. */
  close(): void {
    if (!this.#db.isOpen) return;
    try {
      if (!this.isInTransaction) this.#checkpoint();
      closeQuietly(this.#db);
    } catch {
      // The WAL has every change, and the next run writes it again.
      closeKeepingWal(this.#db, this.#path);
    }
  }

  #prepareWrite(): void {
    if (this.isInTransaction) return;
    this.#repairWal();
    const [{ log, checkpointed }] = this.all<{ log: number; checkpointed: number }>('PRAGMA wal_checkpoint(NOOP)');
    if (log >= CHECKPOINT_PAGES && checkpointed < log) this.#checkpoint();
  }

  /** SQLite would hide the failure of a checkpoint that it starts itself. */
  #checkpoint(): void {
    this.#repairWal();
    this.#exec('PRAGMA wal_checkpoint(PASSIVE)');
  }

  /** A peer keeps running after a failed sync, which may also have lost earlier changes that had no sync of their own. */
  #repairWal(): void {
    if (!this.#mayLackPages) return;
    this.guard(() => rewriteWal(this.#db, this.#path));
    forgetCheckpoints(this.#path);
    this.#mayLackPages = false;
  }

  #exec(sql: string): void {
    this.guard(() => this.#db.exec(sql));
  }

  #prepare(sql: string): StatementSync {
    let statement = this.#prepared.get(sql);
    if (!statement) {
      statement = this.#db.prepare(sql);
      this.#prepared.set(sql, statement);
    }
    return statement;
  }
}
