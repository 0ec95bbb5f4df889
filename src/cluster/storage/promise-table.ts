import type { DatabaseSync } from 'node:sqlite';

// The longest time for which a voter may have promised its master to elect no other. Only members of a cluster that spans networks
// promise more than usual, so only their logs have this table.

/** Returns the time in milliseconds; undefined if it was never longer than usual. */
export function readPromise(db: DatabaseSync): number | undefined {
  if (db.prepare(`SELECT 1 FROM sqlite_schema WHERE name = 'PROMISE'`).get() === undefined) return undefined;
  return (db.prepare('SELECT ms FROM PROMISE').get() as { ms: number } | undefined)?.ms;
}

/** Part of the caller's transaction. */
export function savePromise(db: DatabaseSync, ms: number): void {
  db.exec('CREATE TABLE IF NOT EXISTS PROMISE (only INTEGER PRIMARY KEY CHECK (only = 1), ms INTEGER NOT NULL)');
  db.prepare('INSERT OR REPLACE INTO PROMISE VALUES (1, ?)').run(ms);
}
