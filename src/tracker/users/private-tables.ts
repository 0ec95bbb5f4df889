import { randomBytes } from 'node:crypto';
import type { DatabaseSync } from 'node:sqlite';
import { requireLevel } from '../../runtime/sqlite-file.ts';
import { LEVELS } from '../feature-levels.ts';
import { NEW_SITE, type Site, type User } from './records.ts';

/** A condition for rows of SITE_CONTENTS. */
export const HAS_FACTORS = '(upload_factor <> 1 OR download_factor <> 1)';
/** A condition for the rows of TOTALS that belong to the user whose number is the first parameter. */
export const OF_USER = 'key BETWEEN ?1 << 32 AND (?1 << 32 | 0xffffffff)';
/** The rows of TOTALS with the sha1 of their contents. */
export const TOTALS_WITH_SHA1 = 'TOTALS CROSS JOIN SITE_CONTENTS ON SITE_CONTENTS.number = key & 0xffffffff';

/**
 * The tables of a private tracker in `tracker.db`. The first operation that needs them creates them, so an open tracker has none.
 *
 * - SITE has one row. `operations` is the number of reports and changes in the log so far, and so the same on every instance.
 * - USERS and SITE_CONTENTS number their rows in the order of the log. The latter has all contents with factors or totals.
 * - TOTALS has the totals of a user in a content, and in the same row the baselines from which they were derived (baselines.ts).
 *   Its key is `number of the user << 32 | number of the content`: with texts, a row would cost twice as much.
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
    operations INTEGER NOT NULL
  );
  CREATE TABLE IF NOT EXISTS USERS (
    id TEXT PRIMARY KEY NOT NULL,
    number INTEGER NOT NULL UNIQUE,
    key_hash TEXT,
    expires_at INTEGER,
    is_enabled INTEGER NOT NULL,
    may_leech INTEGER NOT NULL,
    upload_factor REAL NOT NULL,
    download_factor REAL NOT NULL,
    peers_per_content INTEGER
  ) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS SITE_CONTENTS (
    sha1 TEXT PRIMARY KEY NOT NULL,
    number INTEGER NOT NULL UNIQUE,
    upload_factor REAL NOT NULL,
    download_factor REAL NOT NULL
  ) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS WITH_FACTORS ON SITE_CONTENTS (sha1) WHERE ${HAS_FACTORS};
  CREATE TABLE IF NOT EXISTS TOTALS (
    key INTEGER PRIMARY KEY,
    uploaded INTEGER NOT NULL,
    downloaded INTEGER NOT NULL,
    credited_upload REAL NOT NULL,
    credited_download REAL NOT NULL,
    seeding_seconds INTEGER NOT NULL,
    completions INTEGER NOT NULL,
    seeded_until INTEGER NOT NULL,
    changed INTEGER,
    baselines BLOB NOT NULL
  );
  CREATE INDEX IF NOT EXISTS TOTALS_CHANGED ON TOTALS (changed) WHERE changed IS NOT NULL;`;

export const PRIVATE_TABLES: readonly string[] = ['SITE', 'USERS', 'SITE_CONTENTS', 'TOTALS'];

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
  readonly operations: number;
}

export function readSite(db: DatabaseSync): SiteRow {
  const row = hasPrivateTables(db) ? db.prepare('SELECT * FROM SITE').get() : undefined;
  if (row === undefined) return { ...NEW_SITE, feedId: '', operations: 0 };
  return {
    isPrivate: row.is_private === 1,
    uploadFactor: row.upload_factor as number,
    downloadFactor: row.download_factor as number,
    peersPerContent: row.peers_per_content as number,
    clientPrefixes: JSON.parse(row.client_prefixes as string),
    feedId: row.feed_id as string,
    operations: row.operations as number,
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
