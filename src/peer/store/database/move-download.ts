// Moves the rows of a download from one `peer.db` to another. Its files stay where they are.
//
// Each download folder of `get` has a database, and so has the background peer. Only one of them may have the rows of a
// download. This is the only code that writes to `peer.db` on the main thread; SQLite's locks keep it apart from the
// writing thread.

import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { closeQuietly, storageError } from '../../../runtime/files/sqlite-file.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { BUSY_MS, PEER_FILE } from '../../base/peer-file.ts';
import { PeerDatabase } from './database.ts';
import { CONTENT_TABLES, FILE_TABLES, NEW_KEY } from './database-format.ts';
import { hasOldTables } from './migrations/old-tables.ts';
import { openMigrated } from './migrations/open-migrated.ts';
import type { StoredDownload } from './stored-downloads.ts';

/** The database that gets a download. */
export interface MoveTarget {
  /** The folder of this process's `peer.db`. */
  readonly dataFolder: string;
  /** The download folder, as this process spells it. */
  readonly folder: string;
  /** The sha1s that this database has for the same path. Their rows are deleted. */
  readonly replaces: readonly string[];
}

/**
 * Migrates the database of another peer. Call it before `moveDownload`.
 * @param keepsRows as for `moveDownload`
 * @throws {StorageError} IN_USE if its tables must change, but that peer is still running
 */
export async function prepareMove(from: string, keepsRows: boolean, scope: Scope): Promise<void> {
  if (keepsRows && !hasOldTables(join(from, PEER_FILE))) return;
  (await openMigrated(from, scope)).close();
}

/**
 * Copies the rows of a download to this process's database, and then deletes them in the other one, whose peer stops
 * following it. The old rows are deleted only when the new ones are durable.
 * @param from the folder of the other `peer.db`
 * @param to undefined only deletes the old rows
 * @param keepsRows must be true if a process has the download open. The old rows then stay
 * @throws {StorageError}
 */
export function moveDownload(
  { sha1, folder, name }: StoredDownload,
  from: string,
  to: MoveTarget | undefined,
  keepsRows = false,
): void {
  if (keepsRows) {
    if (to) copyRows(join(from, PEER_FILE), sha1, to);
    return;
  }
  const source = PeerDatabase.open(join(from, PEER_FILE));
  try {
    if (to) copyRows(source.path, sha1, to);
    // The background peer would otherwise download the path again at its next start.
    const entry = source.entries.at(folder, name);
    if (entry)
      source.entries.patch({ ...entry, state: JSON.stringify({ source: null, update: null, contents: null }) });
    for (const each of source.savedAs(folder, name)) source.removeContent(each);
  } finally {
    source.close();
  }
}

function copyRows(source: string, sha1: string, to: MoveTarget): void {
  const path = join(to.dataFolder, PEER_FILE);
  // Not `PeerDatabase.open`: it reads the file without SQLite, which would release the locks of the writing thread.
  const db = new DatabaseSync(path, { timeout: BUSY_MS });
  try {
    db.prepare('ATTACH ? AS source').run(source);
    db.exec('PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; BEGIN IMMEDIATE');
    for (const each of [sha1, ...to.replaces]) removeRows(db, each);
    copyContent(db, sha1, to.folder);
    db.exec('COMMIT');
  } catch (error) {
    throw storageError(path, "the peer's database", error);
  } finally {
    closeQuietly(db);
  }
}

function removeRows(db: DatabaseSync, sha1: string): void {
  const owner = '(SELECT owner FROM main.CONTENT WHERE sha1 = ?)';
  for (const table of FILE_TABLES) db.prepare(`DELETE FROM main.${table} WHERE owner = ${owner}`).run(sha1);
  for (const table of CONTENT_TABLES) db.prepare(`DELETE FROM main.${table} WHERE sha1 = ?`).run(sha1);
  db.exec(`DELETE FROM main.BASE
    WHERE NOT EXISTS (SELECT 1 FROM main.CONTENT WHERE key IN (torrent_base, manifest_base))`);
}

function copyContent(db: DatabaseSync, sha1: string, folder: string): void {
  const run = (sql: string, ...values: string[]) => db.prepare(sql).run(...values);
  for (const table of CONTENT_TABLES)
    run(`INSERT INTO main.${table} SELECT * FROM source.${table} WHERE sha1 = ?`, sha1);
  // This database may still use the former owner, for another version of the path.
  run(`UPDATE main.CONTENT SET folder = ?, owner = ${NEW_KEY} WHERE sha1 = ?`, folder, sha1);
  for (const table of FILE_TABLES) {
    const copy = `INSERT INTO main.${table} SELECT here.owner, first, entries FROM main.CONTENT AS here
      JOIN source.CONTENT AS there USING (sha1) JOIN source.${table} AS rows ON rows.owner = there.owner
      WHERE here.sha1 = ?`;
    run(copy, sha1);
  }
  const copyBases = `INSERT OR IGNORE INTO main.BASE SELECT key, bytes FROM main.CONTENT
    JOIN source.BASE ON key IN (torrent_base, manifest_base) WHERE sha1 = ?`;
  run(copyBases, sha1);
}
