import type { DatabaseSync } from 'node:sqlite';
import { requireLevel } from '../../../runtime/files/sqlite-file.ts';
import { LEVELS } from '../../base/feature-levels.ts';

// The table TAKEOVER has the times of the last operation TAKEOVERS (../../answering/lifetimes.ts), in seconds of cluster time.
// The first such operation creates it. From then on `last_seen` may lack renewals, so a program below that level must refuse the
// file: it would expire living peers.

/** Replaces the times, in the caller's transaction if there is one. */
export function writeTakeovers(db: DatabaseSync, times: readonly number[]): void {
  db.exec('CREATE TABLE IF NOT EXISTS main.TAKEOVER (time INTEGER PRIMARY KEY); DELETE FROM main.TAKEOVER');
  requireLevel(db, LEVELS.unloggedRenewals);
  const insert = db.prepare('INSERT OR IGNORE INTO main.TAKEOVER VALUES (?)');
  for (const time of times) insert.run(time);
}

/** Returns the times, oldest first. @param schema a name of an attached file */
export function readTakeovers(db: DatabaseSync, schema = 'main'): number[] {
  if (db.prepare(`SELECT 1 FROM ${schema}.sqlite_schema WHERE name = 'TAKEOVER'`).get() === undefined) return [];
  const rows = db.prepare(`SELECT time FROM ${schema}.TAKEOVER ORDER BY time`).all();
  return rows.map(({ time }) => time as number);
}
