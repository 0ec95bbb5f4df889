// Each download folder of `get` has a database, and so has the background peer. The rows of a download are in one of them at a time.

import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { closeQuietly, storageError } from '../../runtime/files/sqlite-file.ts';
import { importJobs } from './compat/json-jobs.ts';
import { PEER_FILE, PeerDatabase } from './database.ts';
import { BUSY_MS } from './database-format.ts';
import type { StoredDownload } from './stored-downloads.ts';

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
