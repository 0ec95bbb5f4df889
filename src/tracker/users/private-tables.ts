import { randomBytes } from 'node:crypto';
import type { DatabaseSync } from 'node:sqlite';
import { requireLevel } from '../../runtime/sqlite-file.ts';
import { LEVELS } from '../feature-levels.ts';
import { NEW_SITE, type Site, type User } from './records.ts';

/**
 * The tables of a private tracker in `tracker.db`. The first operation that needs them creates them, so an open tracker has none.
 *
 * - SITE has one row. `last_report` is the number of reports in the log so far, and so the same on every instance.
 * - FACTORS has the contents whose factors are not both 1.
 * - TOTALS has the totals of a user in a content, and in the same row the baselines from which they were derived (baselines.ts).
 *   `changed` is the number of the report that changed the totals last, or NULL if none has. The feed is in this order.
 *   Seeding is credited up to `seeded_until`, in seconds of cluster time.
 */
const CREATE = `CREATE TABLE IF NOT EXISTS SITE (
    only INTEGER PRIMARY KEY CHECK (only = 1),
    is_private INTEGER NOT NULL,
    upload_factor REAL NOT NULL,
    download_factor REAL NOT NULL,
    peers_per_content INTEGER NOT NULL,
    client_prefixes TEXT NOT NULL,
    feed_id TEXT NOT NULL,
    last_report INTEGER NOT NULL
  );
  CREATE TABLE IF NOT EXISTS USERS (
    id TEXT PRIMARY KEY NOT NULL,
    key_hash TEXT,
    expires_at INTEGER,
    is_enabled INTEGER NOT NULL,
    may_leech INTEGER NOT NULL,
    upload_factor REAL NOT NULL,
    download_factor REAL NOT NULL,
    peers_per_content INTEGER
  ) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS FACTORS (
    sha1 TEXT PRIMARY KEY NOT NULL,
    upload_factor REAL NOT NULL,
    download_factor REAL NOT NULL
  ) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS TOTALS (
    user TEXT NOT NULL,
    sha1 TEXT NOT NULL,
    uploaded INTEGER NOT NULL,
    downloaded INTEGER NOT NULL,
    credited_upload REAL NOT NULL,
    credited_download REAL NOT NULL,
    seeding_seconds INTEGER NOT NULL,
    completions INTEGER NOT NULL,
    seeded_until INTEGER NOT NULL,
    changed INTEGER,
    baselines BLOB NOT NULL,
    PRIMARY KEY (user, sha1)
  ) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS TOTALS_CHANGED ON TOTALS (changed) WHERE changed IS NOT NULL;`;

export const PRIVATE_TABLES: readonly string[] = ['SITE', 'USERS', 'FACTORS', 'TOTALS'];

/** Creates the tables unless they exist. Release 0.2.0 then refuses the file and its backups, which it would serve to everybody. */
export function createPrivateTables(db: DatabaseSync): void {
  db.exec(CREATE);
  requireLevel(db, LEVELS.privateTracker);
}

/** @param schema a name of an attached file */
export function hasPrivateTables(db: DatabaseSync, schema = 'main'): boolean {
  return db.prepare(`SELECT 1 FROM ${schema}.sqlite_schema WHERE name = 'SITE'`).get() !== undefined;
}

export function newFeedId(): string {
  return randomBytes(8).toString('hex');
}

/** Makes all cursors of the feed invalid. After a restore, they would skip changes that get the same numbers as lost ones. */
export function renewFeed(db: DatabaseSync): void {
  if (hasPrivateTables(db)) db.prepare('UPDATE SITE SET feed_id = ?').run(newFeedId());
}

export interface SiteRow extends Site {
  readonly feedId: string;
  readonly lastReport: number;
}

export function readSite(db: DatabaseSync): SiteRow {
  const row = hasPrivateTables(db) ? db.prepare('SELECT * FROM SITE').get() : undefined;
  if (row === undefined) return { ...NEW_SITE, feedId: '', lastReport: 0 };
  return {
    isPrivate: row.is_private === 1,
    uploadFactor: row.upload_factor as number,
    downloadFactor: row.download_factor as number,
    peersPerContent: row.peers_per_content as number,
    clientPrefixes: JSON.parse(row.client_prefixes as string),
    feedId: row.feed_id as string,
    lastReport: row.last_report as number,
  };
}

/** Converts a row of USERS. */
export function userOf(row: Record<string, unknown>): User {
  return {
    id: row.id as string,
    keyHash: row.key_hash as string | null,
    expiresAt: row.expires_at as number | null,
    isEnabled: row.is_enabled === 1,
    mayLeech: row.may_leech === 1,
    uploadFactor: row.upload_factor as number,
    downloadFactor: row.download_factor as number,
    peersPerContent: row.peers_per_content as number | null,
  };
}
