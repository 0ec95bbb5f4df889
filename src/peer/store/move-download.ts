// Each download folder of `get` has a database, and so has the background peer. The rows of a download are in one of them at a time.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { closeQuietly, storageError } from '../../runtime/sqlite-file.ts';
import { importJobs } from './compat/json-jobs.ts';
import { BUSY_MS, PEER_FILE, PeerDatabase } from './database.ts';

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

const DOWNLOADS = `SELECT sha1, folder, name, ifnull(added, 0) AS added, shared AS isShared,
  EXISTS (SELECT 1 FROM MADE WHERE MADE.sha1 = CONTENT.sha1) AS isMade
  FROM CONTENT JOIN SAVED USING (sha1) WHERE name = ? OR sha1 = ? ORDER BY added DESC`;

/**
 * Returns the downloads and shares with this name or sha1 in any folder, the latest first. It changes nothing, because an earlier release
 * may be using the database. One that is missing, damaged or older than release 0.2.0 has none.
 */
export function storedDownloads(dataFolder: string, name = '', sha1 = ''): StoredDownload[] {
  const path = join(dataFolder, PEER_FILE);
  if (!existsSync(path)) return [];
  let db: DatabaseSync | undefined;
  try {
    db = new DatabaseSync(path, { readOnly: true, timeout: BUSY_MS });
    return db.prepare(DOWNLOADS).all(name, sha1) as unknown as StoredDownload[];
  } catch {
    return [];
  } finally {
    closeQuietly(db);
  }
}

/** Returns whether a record says more about a path than another. Both exist after a crash in a move, and in release 0.3.0. */
export function isBetter(one: StoredDownload, other: StoredDownload): boolean {
  return one.sha1 === other.sha1 ? one.isMade > other.isMade : one.added > other.added;
}

/**
 * Moves a download to the database of this process, and ends its following. The old rows go only when the new ones are durable.
 * @param to.folder how this process spells the download folder
 * @param to.replaces sha1s that the database has for the same path
 * @param to undefined only deletes the old rows
 * @param keepsRows must be true if a process has the download open. The old rows then stay
 * @throws {StorageError}
 */
export function moveDownload(
  { sha1, folder, name }: StoredDownload,
  from: string,
  to: { readonly dataFolder: string; readonly folder: string; readonly replaces: readonly string[] } | undefined,
  keepsRows = false,
): void {
  if (keepsRows) {
    if (to) copyRows(join(from, PEER_FILE), sha1, to);
    return;
  }
  const source = PeerDatabase.open(join(from, PEER_FILE));
  try {
    importJobs(source, from);
    const path = join(folder, name);
    if (to) copyRows(source.path, sha1, to);
    // Without these, the background peer does not begin the path anew. The next update finds an interrupted one in its work folder.
    for (const [id, state] of source.jobs('policy')) {
      const policy = JSON.parse(state);
      if (policy.folder === folder && policy.savedAs === name) source.saveJob('policy', id, undefined);
    }
    source.saveJob('update', path, undefined);
    source.saveJob('content', sha1, undefined);
    for (const each of source.savedAs(folder, name)) source.removeContent(each);
  } finally {
    source.close();
  }
}

function copyRows(source: string, sha1: string, to: NonNullable<Parameters<typeof moveDownload>[2]>): void {
  const path = join(to.dataFolder, PEER_FILE);
  // Not `PeerDatabase.open`: it reads the file without SQLite, which would release the locks of the writing thread.
  const db = new DatabaseSync(path, { timeout: BUSY_MS });
  try {
    db.prepare('ATTACH ? AS source').run(source);
    db.exec('PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; BEGIN IMMEDIATE');
    const tables = `SELECT tables.name FROM main.sqlite_schema AS tables, pragma_table_info(tables.name) AS columns
      WHERE tables.type = 'table' AND columns.name = 'sha1'`;
    for (const { name } of db.prepare(tables).all()) {
      for (const each of to.replaces) db.prepare(`DELETE FROM main.${name} WHERE sha1 = ?`).run(each);
      db.prepare(`INSERT OR REPLACE INTO main.${name} SELECT * FROM source.${name} WHERE sha1 = ?`).run(sha1);
    }
    db.prepare('UPDATE main.CONTENT SET folder = ? WHERE sha1 = ?').run(to.folder, sha1);
    db.prepare(`INSERT OR REPLACE INTO main.JOB SELECT * FROM source.JOB
      WHERE kind = 'request' AND state ->> 'savedAs' = (SELECT name FROM main.SAVED WHERE sha1 = ?)`).run(sha1);
    db.exec('COMMIT');
  } catch (error) {
    throw storageError(path, "the peer's database", error);
  } finally {
    closeQuietly(db);
  }
}
