// The table ENTRY has one row for each item in the user's list, with all that the next run must know besides its files.
// The state of a row is a JSON object. `paths/entry-record.ts` defines its fields.

import type { DatabaseSync } from 'node:sqlite';
import type { Statements } from './statements.ts';

export interface EntryRow {
  readonly id: string;
  /** Both are null until a torrent has told the name. */
  readonly folder: string | null;
  readonly name: string | null;
  readonly state: string;
}

/** The calls of the writing thread. Without `isDurable`, a change survives a power cut only after the next durable one. */
export interface EntryCalls {
  entries(): EntryRow[];
  writeEntries(rows: readonly EntryRow[], deletedIds: readonly string[], isDurable: boolean): void;
  patchEntry(row: EntryRow, isDurable: boolean): void;
}

/** Methods throw `StorageError`. */
export class EntryTable {
  readonly #db: DatabaseSync;
  readonly #sql: Statements;

  constructor(db: DatabaseSync, sql: Statements) {
    this.#db = db;
    this.#sql = sql;
  }

  /** The oldest first. */
  all(): EntryRow[] {
    return this.#sql.all('SELECT id, folder, name, state FROM ENTRY ORDER BY rowid');
  }

  at(folder: string | null, name: string | null): EntryRow | undefined {
    return this.#sql.all<EntryRow>('SELECT * FROM ENTRY WHERE folder = ? AND name = ?', folder, name)[0];
  }

  /** Deletes and replaces whole rows, in one transaction. */
  write(rows: readonly EntryRow[], deletedIds: readonly string[] = []): void {
    const ids = [...deletedIds, ...rows.map(({ id }) => id)];
    const urlRequest = "SELECT 1 FROM ENTRY WHERE id = ? AND state ->> '$.url.request' IS NOT NULL";
    const hadCredentials = ids.some((id) => this.#sql.value(urlRequest, id));
    this.#erasing(() => {
      for (const id of deletedIds) this.#sql.run('DELETE FROM ENTRY WHERE id = ?', id);
      for (const row of rows) this.#put(row);
    });
    if (hadCredentials) this.#emptyJournal();
  }

  /**
   * Changes only the given fields of the row at a place, because other processes may have written the rest. A field
   * that is null is deleted, and so is a row without fields.
   */
  patch({ id, folder, name, state }: EntryRow): void {
    this.#erasing(() => {
      const stored = this.at(folder, name);
      const merged = { ...JSON.parse(stored?.state ?? '{}'), ...JSON.parse(state) };
      const fields = Object.entries(merged).filter(([, value]) => value !== null);
      if (fields.length > 0) this.#put({ id, folder, name, state: JSON.stringify(Object.fromEntries(fields)) });
      else if (stored) this.#sql.run('DELETE FROM ENTRY WHERE id = ?', stored.id);
    });
  }

  /** Returns the rows whose state has this field. */
  having(field: string): EntryRow[] {
    return this.#sql.all('SELECT id, folder, name, state FROM ENTRY WHERE state -> ? NOT NULL ORDER BY rowid', field);
  }

  /** For migrations: writes the rows that `convert` returns, in one transaction with all that it does itself. */
  rewrite(convert: () => EntryRow[]): void {
    this.#erasing(() => {
      for (const row of convert()) this.#put(row);
    });
    this.#emptyJournal();
  }

  #put({ id, folder, name, state }: EntryRow): void {
    const sql = `INSERT OR REPLACE INTO ENTRY (rowid, id, folder, name, state)
      VALUES ((SELECT rowid FROM ENTRY WHERE id = ?), ?, ?, ?, ?)`;
    this.#sql.run(sql, id, id, folder, name, state);
  }

  /** The request for a URL may have credentials. Free space in the pages would keep them, and so would the journal. */
  #erasing(write: () => void): void {
    this.#sql.guard(() => this.#db.exec('PRAGMA secure_delete = ON'));
    try {
      this.#sql.transaction(write);
    } finally {
      this.#sql.guard(() => this.#db.exec('PRAGMA secure_delete = OFF'));
    }
  }

  #emptyJournal(): void {
    this.#sql.guard(() => this.#db.exec('PRAGMA wal_checkpoint(TRUNCATE)'));
  }
}
