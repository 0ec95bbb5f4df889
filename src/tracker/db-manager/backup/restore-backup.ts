import { existsSync, mkdirSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { foundAlone } from '../../../cluster/raft/found-alone.ts';
import { LOG_FILE } from '../../../cluster/storage/log-store.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { unpackFile } from '../../../runtime/files/packed-file.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { renamePatiently } from '../../../runtime/files/rename-patiently.ts';
import { openSqliteFile, storageError } from '../../../runtime/files/sqlite-file.ts';
import { syncFolder } from '../../../runtime/files/sync-to-disk.ts';
import { walBytes } from '../../../runtime/files/wal-file.ts';
import { TrackerDatabase } from '../tables/database.ts';
import { TABLES_FILE, TABLES_FORMAT } from '../tables/schema.ts';
import { readMeta } from '../tables/table-loader.ts';
import { readTakeovers, writeTakeovers } from '../tables/takeovers.ts';
import { noteRestore } from '../users/private-tables.ts';
import { BackupError, type BackupHeader } from './backup-header.ts';
import { CLOSED_MARK } from './closed-mark.ts';
import { readBackupHeader, verifyBackup } from './read-backup.ts';

export interface RestoreOptions {
  /** The data folder for the first instance of the new cluster. Must be missing or empty. */
  readonly folder: string;
  /** The name of the new cluster; that of the old one by default. */
  readonly cluster?: string | undefined;
}

/**
 * Creates the data folder of an instance that is alone in a new cluster and has the data of a backup. Other instances can then join it.
 * The folder gets its files only when they are complete and on the disk.
 * @returns the ID of the new cluster
 * @throws {BackupError} if the backup or the folder cannot be used; nothing has changed then
 * @throws {StorageError} if writing fails; the folder is as before
 */
export async function restoreBackup(path: string, { folder, cluster }: RestoreOptions): Promise<string> {
  await verifyBackup(path);
  const { header, bytes: headBytes } = await readBackupHeader(path);
  const isNew = claim(folder);
  const building = join(folder, BUILDING);
  mkdirSync(building, { mode: PRIVATE_FOLDER });
  try {
    const copy = join(building, 'backup.db');
    await unpackFile(path, (await stat(path)).size, copy, headBytes);
    restoreTables(join(building, TABLES_FILE), copy, header);
    const clusterId = foundAlone(building, cluster ?? header.cluster, header.appliedIndex, header.clusterId);
    for (const name of FILES) requireCheckpoint(join(building, name));
    if (header.closed) writeFileSync(join(folder, CLOSED_MARK), '', { mode: PRIVATE_FILE });
    // In this order, an interruption leaves a folder that an instance refuses. It never starts with only a part of the data.
    for (const name of FILES) await renamePatiently(join(building, name), join(folder, name));
    rmSync(building, { recursive: true });
    syncFolder(folder);
    if (isNew) syncFolder(dirname(folder));
    return clusterId;
  } catch (error) {
    undo(folder, isNew);
    throw explained(error, path, header);
  }
}

const BUILDING = 'restoring';
const FILES = [LOG_FILE, TABLES_FILE];
/** Every ext4 file system has this folder, so the root of a new volume is not quite empty. */
const LOST_AND_FOUND = 'lost+found';
/** A private tracker tells the reports before the backup from those after the restore by their seconds. */
const MIN_AGE_MS = 1_000;
/** After this long, all peers of a backup count as gone anyway. The clock of one of the machines may be wrong. */
const MAX_AGE_MS = 30 * 24 * 3_600_000;

/** Returns the name of something that keeps a restore from using the folder; undefined if the folder is missing or empty. */
export function obstacleIn(folder: string): string | undefined {
  try {
    return readdirSync(folder).find((name) => name !== LOST_AND_FOUND);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return undefined;
  }
}

/** Makes sure that the folder exists and holds nothing. @returns true if it did not exist */
function claim(folder: string): boolean {
  const found = obstacleIn(folder);
  if (!existsSync(folder)) {
    makeFolder(folder, PRIVATE_FOLDER);
    return true;
  }
  if (found === undefined) return false;
  throw new BackupError(
    'NOT_EMPTY',
    `the folder ${folder} is not empty: it contains ${found}. Choose another one with --data, or move its content away`,
  );
}

/** Removes what a failed restore created. The folder was empty, so these names are ours. */
function undo(folder: string, isNew: boolean): void {
  try {
    for (const name of [...FILES, CLOSED_MARK, BUILDING]) rmSync(join(folder, name), { recursive: true, force: true });
    if (isNew) rmdirSync(folder);
  } catch {
    // The first error is the one to report. The next attempt names whatever is left.
  }
}

/** Copies the rows of the backup into new tables, so that nothing else in its file has an effect. */
function restoreTables(path: string, copy: string, { appliedIndex, createdAt }: BackupHeader): void {
  const tables = TrackerDatabase.open(path);
  try {
    tables.restore(BigInt(appliedIndex), copy);
    tables.check();
    tables.checkpoint();
  } finally {
    tables.close();
  }
  // The cluster's clock stood still since the backup. Move it on, so that peers that are gone expire after the usual time.
  const ageMs = Math.min(Math.max(MIN_AGE_MS, Date.now() - Date.parse(createdAt)), MAX_AGE_MS);
  const db = openSqliteFile(path, TABLES_FORMAT);
  try {
    const { clusterTimeMs } = readMeta(db);
    db.prepare('UPDATE META SET cluster_time = ?').run(clusterTimeMs + ageMs);
    // The backup counts as a takeover: nobody has renewed its peers since.
    const takeovers = readTakeovers(db);
    if (takeovers.length > 0) writeTakeovers(db, [...takeovers, Math.floor(clusterTimeMs / 1000) + 1]);
    noteRestore(db, { from: Math.floor(clusterTimeMs / 1000), to: Math.floor((clusterTimeMs + ageMs) / 1000) });
  } finally {
    db.close();
  }
}

/** Closing a database moves its WAL into the file. If that fails, SQLite only leaves the WAL behind. */
function requireCheckpoint(path: string): void {
  if (walBytes(path) > 0) throw storageError(path, 'the restored data', new Error('the disk did not store it'));
}

function explained(error: unknown, path: string, { program }: BackupHeader): unknown {
  if ((error as { code?: string }).code !== 'NEWER_VERSION') return error;
  return new BackupError(
    'NEWER_VERSION',
    `cannot restore ${path}: release ${program} made it, and this program is older. Upgrade the program`,
    { cause: error },
  );
}
