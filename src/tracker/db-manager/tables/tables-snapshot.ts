import { closeSync, fdatasyncSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { PRIVATE_FILE } from '../../../runtime/files/private-files.ts';
import {
  closeQuietly,
  corruption,
  openSqliteReader,
  type SqliteFormat,
  storageError,
  upgradeSqliteFile,
} from '../../../runtime/files/sqlite-file.ts';
import { prepareCatalogueTablesLike } from '../catalogue/catalogue-tables.ts';
import { prepareLevel6TablesLike } from '../migrations/level-6-tables.ts';
import { MIGRATIONS } from '../migrations/versions.ts';
import { prepareTablesLike } from '../users/private-tables.ts';
import { TABLES_FORMAT } from './schema.ts';
import { readMeta } from './table-loader.ts';
import { readTakeovers, writeTakeovers } from './takeovers.ts';

// A snapshot of the tables is sent to an instance that lacks the beginning of the log. It is a copy of the SQLite file, so the
// receiver can copy the b-trees as they are instead of sorting all rows again.

const COPY_BYTES = 1 << 20;
const SNAPSHOT_FORMAT: SqliteFormat = { ...TABLES_FORMAT, what: 'the snapshot of the tables' };

/**
 * Copies tables into a single file. The WAL must be empty, and nothing may write to the tables during the copy.
 * @param from a descriptor of the tables
 * @param featureLevel the level of the cluster. Any program that supports it can read the copy
 * @throws {StorageError} if copying fails; the new file does not exist then
 */
export function copyTables(from: number, to: string, featureLevel: number): void {
  try {
    copyBytes(from, to);
    const copy = new DatabaseSync(to);
    try {
      // With a WAL, even reading the copy would create files.
      copy.exec('PRAGMA journal_mode = DELETE');
      undoMigrations(copy, featureLevel);
    } finally {
      closeQuietly(copy);
    }
  } catch (error) {
    rmSync(to, { force: true });
    throw storageError(to, SNAPSHOT_FORMAT.what, error);
  }
}

function copyBytes(from: number, to: string): void {
  const buffer = Buffer.allocUnsafe(COPY_BYTES);
  const target = openSync(to, 'w', PRIVATE_FILE);
  try {
    for (let position = 0; ;) {
      const length = readSync(from, buffer, 0, buffer.length, position);
      if (length === 0) break;
      writeFileSync(target, buffer.subarray(0, length));
      position += length;
    }
    // Only a sync reports a failed write. The checksum would not: it covers whatever is read back from this file.
    fdatasyncSync(target);
  } finally {
    closeSync(target);
  }
}

function undoMigrations(copy: DatabaseSync, featureLevel: number): void {
  const kept = MIGRATIONS.filter(({ level }) => level <= featureLevel).length;
  if (kept === MIGRATIONS.length) return;
  copy.exec('BEGIN');
  for (const { undo } of MIGRATIONS.slice(kept).reverse()) copy.exec(undo);
  // The number also holds the feature level that the file requires.
  const { user_version: version } = copy.prepare('PRAGMA user_version').get() as { user_version: number };
  copy.exec(`PRAGMA user_version = ${version - MIGRATIONS.length + kept}; COMMIT`);
}

/**
 * Runs the migrations on a snapshot. Call this before anything else reads it.
 * @throws {StorageError} if this program cannot read the snapshot, because it is newer or damaged
 */
export function upgradeSnapshot(path: string): void {
  upgradeSqliteFile(path, SNAPSHOT_FORMAT);
}

/**
 * Replaces the tables with those of a snapshot in one transaction. Readers see either the old or the new tables, also after a
 * crash.
 * @param db the connection that writes the tables at `path`
 * @param index the last log entry that the snapshot must include
 * @throws {StorageError} if this fails; the tables are unchanged
 */
export function replaceTables(db: DatabaseSync, path: string, snapshot: string, index: bigint): void {
  upgradeSnapshot(snapshot);
  checkSnapshot(snapshot, index);
  const url = pathToFileURL(snapshot);
  url.searchParams.set('mode', 'ro');
  try {
    db.prepare('ATTACH ? AS snapshot').get(url.href);
    try {
      takeOver(db);
    } finally {
      db.exec('DETACH snapshot');
    }
  } catch (error) {
    const problem = storageError(path, TABLES_FORMAT.what, error);
    // An error here most likely comes from the snapshot, since the tables themselves were checked when the instance started.
    throw problem.code === 'CORRUPT_FILE' ? storageError(snapshot, SNAPSHOT_FORMAT.what, error) : problem;
  }
}

function takeOver(db: DatabaseSync): void {
  try {
    db.exec('BEGIN IMMEDIATE');
    prepareTablesLike(db, 'snapshot');
    prepareLevel6TablesLike(db, 'snapshot');
    prepareCatalogueTablesLike(db, 'snapshot');
    db.exec('DROP TABLE IF EXISTS main.TAKEOVER');
    for (const { name } of db.prepare(`SELECT name FROM main.sqlite_schema WHERE type = 'table'`).all()) {
      db.exec(`DELETE FROM main."${name}"`);
      // Between equal definitions SQLite copies b-trees row by row as they are stored, indexes too.
      db.exec(`INSERT INTO main."${name}" SELECT * FROM snapshot."${name}"`);
    }
    const takeovers = readTakeovers(db, 'snapshot');
    if (takeovers.length > 0) writeTakeovers(db, takeovers);
    db.exec('COMMIT');
  } catch (error) {
    if (db.isTransaction) db.exec('ROLLBACK');
    throw error;
  }
}

function checkSnapshot(path: string, index: bigint): void {
  const db = openSqliteReader(path, SNAPSHOT_FORMAT);
  try {
    const { appliedIndex } = readMeta(db);
    if (appliedIndex !== index) throw corruption(`it ends at log entry ${appliedIndex}, expected ${index}`);
  } catch (error) {
    throw storageError(path, SNAPSHOT_FORMAT.what, error);
  } finally {
    closeQuietly(db);
  }
}
