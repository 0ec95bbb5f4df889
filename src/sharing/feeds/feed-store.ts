// `feeds.db`: the feeds, the work that is left for each, and the torrents that each has brought. A change costs one row.

import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite';
import type { NetworkIds } from '../../peer/discovery/network/audience.ts';
import { closeQuietly, openSqliteFile, type SqliteFormat, storageError } from '../../runtime/files/sqlite-file.ts';
import type { SeedingLimits } from '../base/peer-control.ts';
import type { Position, Source } from './sources/reading.ts';

const FORMAT: SqliteFormat = {
  what: 'the list of feeds',
  applicationId: 0x53574644, // "SWFD"
  version: 1,
  // A removed feed must not leave its passkey behind.
  pragmas: 'PRAGMA busy_timeout = 5000; PRAGMA synchronous = FULL; PRAGMA secure_delete = ON; PRAGMA foreign_keys = ON',
  schema: `CREATE TABLE FEED (id TEXT PRIMARY KEY, record TEXT NOT NULL);
    CREATE TABLE ITEM (
      number INTEGER PRIMARY KEY AUTOINCREMENT,
      feed TEXT NOT NULL REFERENCES FEED ON DELETE CASCADE,
      key TEXT NOT NULL,
      name TEXT NOT NULL,
      link TEXT,
      sha1 TEXT,
      isRetired INTEGER NOT NULL,
      state TEXT NOT NULL DEFAULT 'waiting',
      attempts INTEGER NOT NULL DEFAULT 0,
      dueMs INTEGER DEFAULT 0,
      problem TEXT,
      UNIQUE (feed, key)
    );
    CREATE INDEX ITEM_BY_STATE ON ITEM (feed, state, isRetired, dueMs);
    CREATE TABLE TORRENT (
      sha1 TEXT NOT NULL,
      feed TEXT NOT NULL REFERENCES FEED ON DELETE CASCADE,
      name TEXT NOT NULL,
      link TEXT,
      state TEXT NOT NULL,
      isOwn INTEGER NOT NULL,
      kept TEXT,
      PRIMARY KEY (sha1, feed)
    );
    CREATE INDEX TORRENT_BY_STATE ON TORRENT (feed, state);`,
};

/** It is stored as JSON, so its keys must not change. */
export interface FeedRecord extends Source {
  readonly id: string;
  readonly folder: string;
  readonly removesRetired: boolean;
  readonly seedingLimits?: SeedingLimits | undefined;
  readonly isPaused: boolean;
  /** Those in which the user has added or resumed it. Its torrents are offered to neighbours only there. */
  readonly networks: NetworkIds;
  readonly position: Position;
}

/** Methods throw `StorageError`. */
export class FeedStore {
  readonly #path: string;
  readonly #db: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  constructor(path: string) {
    this.#path = path;
    this.#db = openSqliteFile(path, FORMAT);
  }

  get feeds(): FeedRecord[] {
    return this.all<{ record: string }>('SELECT record FROM FEED ORDER BY rowid').map(({ record }) =>
      JSON.parse(record),
    );
  }

  save(record: FeedRecord): void {
    const sql = 'INSERT INTO FEED VALUES (?, ?) ON CONFLICT DO UPDATE SET record = excluded.record';
    this.run(sql, record.id, JSON.stringify(record));
  }

  /** Also deletes its items and its torrents. */
  delete(id: string): void {
    this.run('DELETE FROM FEED WHERE id = ?', id);
  }

  all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.#guarded(() => this.#statement(sql).all(...values) as Row[]);
  }

  run(sql: string, ...values: SQLInputValue[]): void {
    this.#guarded(() => this.#statement(sql).run(...values));
  }

  /** Returns how many rows of a feed are in each state. */
  count(table: 'ITEM' | 'TORRENT', feed: string): Partial<Record<string, number>> {
    const sql = `SELECT state, count(*) AS count FROM ${table} WHERE feed = ? GROUP BY state`;
    const rows = this.all<{ state: string; count: number }>(sql, feed);
    return Object.fromEntries(rows.map(({ state, count }) => [state, count]));
  }

  /** Makes all changes of `work` durable, or none. */
  transaction(work: () => void): void {
    this.run('BEGIN IMMEDIATE');
    try {
      work();
      this.run('COMMIT');
    } finally {
      if (this.#db.isTransaction) this.run('ROLLBACK');
    }
  }

  close(): void {
    closeQuietly(this.#db);
  }

  #statement(sql: string): StatementSync {
    return this.#statements.getOrInsertComputed(sql, () => this.#db.prepare(sql));
  }

  #guarded<Result>(work: () => Result): Result {
    try {
      return work();
    } catch (error) {
      throw storageError(this.#path, FORMAT.what, error);
    }
  }
}
