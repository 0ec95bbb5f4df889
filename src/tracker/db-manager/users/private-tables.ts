import type { DatabaseSync } from 'node:sqlite';
import { requireLevel } from '../../../runtime/files/sqlite-file.ts';
import { LEVELS } from '../../base/feature-levels.ts';
import { newFeedId } from '../../base/log/private-operations.ts';
import { NEW_SITE, type Site, type User } from '../../base/user-records.ts';
import { query } from '../sql/statement.ts';
import type { Gap } from './counting/first-report.ts';

/** Conditions for rows of SITE_CONTENTS. */
export const HAS_FACTORS = '(upload_factor <> 1 OR download_factor <> 1)';
export const HAS_NOTES = '(second_hash IS NOT NULL OR removal_reason IS NOT NULL)';
/** A condition for the rows of TOTALS that belong to the user whose number is the first parameter. */
export const OF_USER = 'key BETWEEN ?1 << 32 AND (?1 << 32 | 0xffffffff)';
/** The rows of TOTALS with the sha1 of their contents. */
export const TOTALS_WITH_SHA1 = 'TOTALS CROSS JOIN SITE_CONTENTS ON SITE_CONTENTS.number = key & 0xffffffff';

/**
 * The tables of a private tracker in `tracker.db`. The first operation that needs them creates them, so an open tracker has none.
 *
 * - SITE has one row. `operations` is the number of reports and changes in the log so far, and so the same on every instance.
 *   A restore has lost the reports between `gap_from` and `gap_to`, in seconds of cluster time.
 * - USERS and SITE_CONTENTS number their rows in the order of the log. The latter has all contents with factors or totals.
 * - TOTALS has the totals of a user in a content, and in the same row the baselines from which they were derived (baseline.ts).
 *   Its key is `number of the user << 32 | number of the content`: with texts, a row would cost twice as much.
 *   `changed` is the number of the report that changed the totals last, or NULL if none has. The feed is in this order.
 *   Seeding is credited up to `seeded_until`, in seconds of cluster time.
 *   `touched` is the number of the last operation that changed the present clients, unless that is `changed`. So most reports change
 *   only one index, and the feed of clients is in the order of `ifnull(touched, changed)`.
 * - PRESENT has `number of the content << 32 | number of the user` for the rows of TOTALS with present clients.
 * - REMOVED_USERS tells the feed of clients that the rows of a user are gone.
 *
 * Snapshots are copied by the positions of the columns, so these must match ../migrations/complete-tables.ts.
 */
const CREATE = `CREATE TABLE IF NOT EXISTS SITE (
    only INTEGER PRIMARY KEY CHECK (only = 1),
    is_private INTEGER NOT NULL,
    upload_factor REAL NOT NULL,
    download_factor REAL NOT NULL,
    peers_per_content INTEGER NOT NULL,
    client_prefixes TEXT NOT NULL,
    feed_id TEXT NOT NULL,
    operations INTEGER NOT NULL,
    denied_client_prefixes TEXT NOT NULL DEFAULT '[]',
    max_downloads INTEGER NOT NULL DEFAULT 0,
    gap_from INTEGER,
    gap_to INTEGER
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
    peers_per_content INTEGER,
    max_downloads INTEGER
  ) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS SITE_CONTENTS (
    sha1 TEXT PRIMARY KEY NOT NULL,
    number INTEGER NOT NULL UNIQUE,
    upload_factor REAL NOT NULL,
    download_factor REAL NOT NULL,
    second_hash TEXT,
    removal_reason TEXT
  ) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS WITH_FACTORS ON SITE_CONTENTS (sha1) WHERE ${HAS_FACTORS};
  CREATE INDEX IF NOT EXISTS WITH_SECOND_HASH ON SITE_CONTENTS (second_hash) WHERE second_hash IS NOT NULL;
  CREATE INDEX IF NOT EXISTS WITH_NOTES ON SITE_CONTENTS (sha1) WHERE ${HAS_NOTES};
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
    baselines BLOB NOT NULL,
    touched INTEGER,
    implausible_upload INTEGER NOT NULL DEFAULT 0,
    implausible_download INTEGER NOT NULL DEFAULT 0,
    own_upload_factor REAL NOT NULL DEFAULT 1,
    own_download_factor REAL NOT NULL DEFAULT 1
  );
  CREATE INDEX IF NOT EXISTS TOTALS_CHANGED ON TOTALS (changed) WHERE changed IS NOT NULL;
  CREATE INDEX IF NOT EXISTS TOTALS_TOUCHED ON TOTALS (touched) WHERE touched IS NOT NULL;
  CREATE TABLE IF NOT EXISTS PRESENT (place INTEGER PRIMARY KEY);
  CREATE TABLE IF NOT EXISTS REMOVED_USERS (removed INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE);`;

/** The rows of PRESENT with those of TOTALS. */
export const PRESENT_TOTALS = 'PRESENT CROSS JOIN TOTALS ON key = ((place & 0xffffffff) << 32 | (place >> 32))';

/** Creates the tables unless they exist. A program that cannot read them then refuses the file and its backups. */
export function createPrivateTables(db: DatabaseSync): void {
  db.exec(CREATE);
  requireLevel(db, LEVELS.presentClients);
}

/** Replaces the tables by empty ones if an attached file has them, and otherwise by none. */
export function prepareTablesLike(db: DatabaseSync, schema: string): void {
  for (const name of ['SITE', 'USERS', 'SITE_CONTENTS', 'TOTALS', 'PRESENT', 'REMOVED_USERS']) {
    db.exec(`DROP TABLE IF EXISTS main.${name}`);
  }
  if (hasPrivateTables(db, schema)) createPrivateTables(db);
}

/** @param schema a name of an attached file */
export function hasPrivateTables(db: DatabaseSync, schema = 'main'): boolean {
  return query(db, `SELECT 1 FROM ${schema}.sqlite_schema WHERE name = 'SITE'`).get() !== undefined;
}

/**
 * Notes that the tables are restored from a backup. That makes all cursors of the feeds invalid, since they would skip changes that get
 * the same numbers as lost ones.
 */
export function noteRestore(db: DatabaseSync, { from, to }: Gap): void {
  if (!hasPrivateTables(db)) return;
  db.prepare('UPDATE SITE SET feed_id = ?, gap_from = ?, gap_to = ?').run(newFeedId(), from, to);
}

export interface SiteRow extends Site {
  readonly feedId: string;
  readonly operations: number;
  readonly gap: Gap | undefined;
}

export function readSite(db: DatabaseSync): SiteRow {
  const row = hasPrivateTables(db) ? query(db, 'SELECT * FROM SITE').get() : undefined;
  if (row === undefined) return { ...NEW_SITE, feedId: '', operations: 0, gap: undefined };
  return {
    isPrivate: row.is_private === 1,
    uploadFactor: row.upload_factor as number,
    downloadFactor: row.download_factor as number,
    peersPerContent: row.peers_per_content as number,
    clientPrefixes: JSON.parse(row.client_prefixes as string),
    deniedClientPrefixes: JSON.parse(row.denied_client_prefixes as string),
    maxDownloads: row.max_downloads as number,
    gap: typeof row.gap_from === 'number' ? { from: row.gap_from, to: row.gap_to as number } : undefined,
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
    maxDownloads: row.max_downloads as number | null,
  };
}
