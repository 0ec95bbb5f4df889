// Reads the database of another peer of the same user.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { closeQuietly } from '../../../runtime/files/sqlite-file.ts';
import { BUSY_MS, PEER_FILE } from '../../base/peer-file.ts';
import { viewWithOwners } from './migrations/owner-views.ts';

export interface StoredDownload {
  readonly sha1: string;
  readonly folder: string;
  readonly name: string;
  /** Unix time in milliseconds; 0 if not known. */
  readonly added: number;
  /** 1 if the peer has created any of its files. */
  readonly isMade: number;
  /** 1 if it is shared from the user's own files. Such rows never move, and are never replaced. */
  readonly isShared: number;
}

const DOWNLOADS = `SELECT sha1, folder, name, ifnull(added, 0) AS added, shared & 1 AS isShared,
  EXISTS (SELECT 1 FROM MADE WHERE MADE.owner = CONTENT.owner) AS isMade
  FROM CONTENT JOIN SAVED USING (sha1) WHERE name = ? OR sha1 = ? ORDER BY added DESC`;

/**
 * Returns the downloads and shares with this name or sha1 in any folder, the latest first. It changes nothing, because
 * another peer may be using the database.
 */
export function storedDownloads(dataFolder: string, name = '', sha1 = ''): StoredDownload[] {
  const rows = readOtherDatabase(dataFolder, (db) => db.prepare(DOWNLOADS).all(name, sha1));
  return rows as unknown as StoredDownload[];
}

/** Returns no rows if the database is missing or damaged, or lacks a table. */
export function readOtherDatabase<Row>(dataFolder: string, query: (db: DatabaseSync) => Row[]): Row[] {
  const path = join(dataFolder, PEER_FILE);
  if (!existsSync(path)) return [];
  let db: DatabaseSync | undefined;
  try {
    db = new DatabaseSync(path, { readOnly: true, timeout: BUSY_MS });
    viewWithOwners(db);
    return query(db);
  } catch {
    return [];
  } finally {
    closeQuietly(db);
  }
}

/** Returns `EntryRecord.requests` of a download. */
export function storedRequests(dataFolder: string, { folder, name }: StoredDownload): Record<string, string> {
  const sql = "SELECT key, value FROM ENTRY, json_each(state, '$.requests') WHERE folder = ? AND name = ?";
  const rows = readOtherDatabase(dataFolder, (db) => db.prepare(sql).all(folder, name));
  return Object.fromEntries(rows.map(({ key, value }) => [key, value]));
}

/** Returns whether a record says more about a path than another. Both can exist, for example after a crash in a move. */
export function isBetter(one: StoredDownload, other: StoredDownload): boolean {
  return one.sha1 === other.sha1 ? one.isMade > other.isMade : one.added > other.added;
}
