import { accessSync, closeSync, constants, existsSync, openSync, readSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { CodedError } from '../coded-error.ts';
import { systemReason } from './file-problem.ts';
import { makeFolder } from './make-folder.ts';
import { createPrivateFile, makePrivate, PRIVATE_FOLDER } from './private-files.ts';
import { refusesLocks } from './refused-locks.ts';
import { forgetCheckpoints, rewriteWal } from './wal-file.ts';

// Creates and opens the SQLite files of this program. A file of any other kind is recognized and refused.

/** Describes one kind of file. */
export interface SqliteFormat {
  /** A name for messages, such as `the log`. */
  readonly what: string;
  /** `PRAGMA application_id`: distinguishes our files from those of other programs. */
  readonly applicationId: number;
  /** `PRAGMA user_version` of a file that has only `schema`. Each migration adds one. */
  readonly version: number;
  /** Creates the tables of an empty file. Released files contain them, so never edit it; append a migration. */
  readonly schema: string;
  /** SQL that upgrades a file from one version to the next, oldest first. Never edit a released migration. */
  readonly migrations?: readonly string[];
  /** Adds to a file what its version does not promise. It runs after the migrations, whenever the file is opened for writing. */
  readonly complete?: (db: DatabaseSync) => void;
  /** The highest feature level that this program supports, 1 by default. See `requireLevel`. */
  readonly level?: number;
  /** Set on each connection before anything is read. */
  readonly pragmas: string;
}

export type StorageCode =
  | 'FOREIGN_FILE'
  | 'NEWER_VERSION'
  | 'OLDER_VERSION'
  | 'CORRUPT_FILE'
  | 'UNWRITABLE'
  | 'IN_USE'
  | 'DISK_FULL'
  | 'STORAGE_FAILED';

/** A file cannot be opened, read or written. The message names the file and says what to do. */
export class StorageError extends CodedError<StorageCode> {
  override readonly name = 'StorageError';
  readonly path: string;
  constructor(code: StorageCode, path: string, message: string, options?: ErrorOptions) {
    super(code, message, options);
    this.path = path;
  }
}

/**
 * Opens `path` for writing, and creates the file and its folder if they do not exist. Other users can read neither.
 * Upgrades a file of a lower version in one transaction and does not touch one of a higher version. The journal is a
 * WAL. Whatever an earlier run has left in it is on the disk afterwards.
 * @throws {StorageError}
 */
export function openSqliteFile(path: string, format: SqliteFormat): DatabaseSync {
  let db: DatabaseSync | undefined;
  try {
    makeFolder(dirname(path), PRIVATE_FOLDER);
    // Check this first. SQLite opens a read-only file without complaint, or fails later with a vague error.
    accessSync(dirname(path), constants.W_OK);
    if (existsSync(path)) {
      accessSync(path, constants.R_OK | constants.W_OK);
      refuseOtherFiles(path, format);
    } else createPrivateFile(path);
    db = new DatabaseSync(path);
    db.exec(SYNC_THROUGH_CACHE);
    db.exec(format.pragmas);
    const isNew = isEmpty(db);
    if (isNew) create(db, path, format);
    const version = fileVersion(db, path, format);
    if (!isNew) syncEarlierRun(db, path);
    if (version < newestVersion(format)) migrate(db, path, format);
    db.exec('PRAGMA journal_mode = WAL');
    format.complete?.(db);
    for (const suffix of FILES_OF_DATABASE) makePrivate(realpathSync(path) + suffix);
    return db;
  } catch (error) {
    closeQuietly(db);
    throw storageError(path, format.what, error);
  }
}

/**
 * Opens `path` for reading. The connection that writes the file must have upgraded it already.
 * @throws {StorageError}
 */
export function openSqliteReader(path: string, format: SqliteFormat): DatabaseSync {
  let db: DatabaseSync | undefined;
  try {
    db = new DatabaseSync(path, { readOnly: true, timeout: READER_TIMEOUT_MS });
    const version = fileVersion(db, path, format);
    if (version < newestVersion(format)) throw otherVersion(path, format, version);
    return db;
  } catch (error) {
    closeQuietly(db);
    throw storageError(path, format.what, error);
  }
}

/**
 * Upgrades a file that may have a lower version, such as one from another machine. Several threads may do this at the same
 * time.
 * @throws {StorageError} if the file is missing, newer, foreign or damaged; it is unchanged then
 */
export function upgradeSqliteFile(path: string, format: SqliteFormat): void {
  let db: DatabaseSync | undefined;
  try {
    accessSync(path, constants.R_OK | constants.W_OK);
    db = new DatabaseSync(path, { timeout: UPGRADE_TIMEOUT_MS });
    db.exec(SYNC_THROUGH_CACHE);
    if (fileVersion(db, path, format) < newestVersion(format)) migrate(db, path, format);
    format.complete?.(db);
  } catch (error) {
    throw storageError(path, format.what, error);
  } finally {
    closeQuietly(db);
  }
}

/**
 * Makes programs that do not support this feature level refuse the file from now on. Part of the
 * caller's transaction. The file keeps the highest level that was required.
 */
export function requireLevel(db: DatabaseSync, level: number): void {
  const { version, level: before } = readVersion(db);
  if (level > before) db.exec(`PRAGMA user_version = ${(level - 1) * VERSIONS_PER_LEVEL + version}`);
}

/** Converts an error of SQLite or the file system into one that tells the operator what to do. */
export function storageError(path: string, what: string, error: unknown): StorageError {
  if (error instanceof StorageError) return error;
  const reason = error instanceof Error ? systemReason(error) : String(error);
  const { code, advice } = diagnose(error);
  return new StorageError(code, path, `${what} at ${path}: ${reason}; ${advice}`, { cause: error });
}

/** @throws {StorageError} UNWRITABLE if no process can lock a file beside `path` */
export function requireLocks(path: string, what: string): void {
  if (!refusesLocks(dirname(path))) return;
  const problem = 'its disk refuses file locks, as some SMB shares do';
  throw new StorageError(
    'UNWRITABLE',
    path,
    `${what} at ${path}: ${problem}; if that lasts, name a folder on a local disk with --data`,
  );
}

/** Returns an error for damage that SQLite did not detect, in the form of SQLite's own errors. */
export function corruption(reason: string): Error {
  return Object.assign(new Error(reason), { errcode: SQLITE_CORRUPT });
}

/** Closes a connection. One that has already failed may fail again, but the first failure is the one to report. */
export function closeQuietly(db: DatabaseSync | undefined): void {
  try {
    db?.close();
  } catch {
    // Nothing more can be lost: every transaction has either been committed or never will be.
  }
}

/**
 * Closes a connection whose checkpoint has failed, and keeps its WAL. Otherwise SQLite would try another checkpoint, believe its
 * sync, and delete the only copy of the lost pages.
 */
export function closeKeepingWal(db: DatabaseSync, path: string): void {
  // Only the last connection makes that checkpoint, and one that is read-only cannot.
  let last: DatabaseSync | undefined;
  try {
    last = new DatabaseSync(path, { readOnly: true });
    readVersion(last);
  } catch {
    // A checkpoint cannot read the file either.
  }
  closeQuietly(db);
  closeQuietly(last);
  forgetCheckpoints(path);
}

/**
 * On macOS, `fsync` leaves the data in the drive's cache, where a power cut loses it. Other systems ignore this
 * setting.
 */
const SYNC_THROUGH_CACHE = 'PRAGMA fullfsync = ON';
/** `PRAGMA user_version` holds the version and the required level: version + VERSIONS_PER_LEVEL * (level - 1). */
const VERSIONS_PER_LEVEL = 1_000;
/** A reader encounters a lock only while the first connection recovers the WAL. */
const READER_TIMEOUT_MS = 5_000;
/** A thread may have to wait while another one upgrades millions of rows. */
const UPGRADE_TIMEOUT_MS = 60_000;
/** SQLite creates the other files with the mode of the database itself. */
const FILES_OF_DATABASE = ['', '-wal', '-shm', '-journal'];
const SQLITE_MAGIC = 'SQLite format 3\0';

// Primary result codes of SQLite (sqlite.org/rescode.html).
const SQLITE_PERM = 3;
const SQLITE_BUSY = 5;
const SQLITE_LOCKED = 6;
const SQLITE_READONLY = 8;
const SQLITE_CORRUPT = 11;
const SQLITE_FULL = 13;
const SQLITE_CANTOPEN = 14;
const SQLITE_NOTADB = 26;
/** An extended code: the index of the WAL, a separate file, could not be enlarged. */
const SQLITE_IOERR_SHMSIZE = 4874;

function diagnose(error: unknown): { code: StorageCode; advice: string } {
  const { errcode, code } = (error ?? {}) as { errcode?: number; code?: string };
  switch (errcode === undefined ? undefined : errcode & 0xff) {
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      return { code: 'IN_USE', advice: 'another instance uses this data folder: stop it, or give this one its own' };
    case SQLITE_PERM:
    case SQLITE_READONLY:
    case SQLITE_CANTOPEN:
      return UNWRITABLE;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return {
        code: 'CORRUPT_FILE',
        advice:
          'the file is damaged: move the whole data folder away and start again with an empty one, or restore a copy',
      };
    case SQLITE_FULL:
      return FULL;
  }
  if (errcode === SQLITE_IOERR_SHMSIZE || code === 'ENOSPC' || code === 'EDQUOT') return FULL;
  if (code !== undefined && REFUSALS.has(code)) return UNWRITABLE;
  return { code: 'STORAGE_FAILED', advice: 'check the disk, then start again' };
}

/**
 * The file system's errors for a folder that cannot be created or written. ENOENT comes from `mkdir` on a read-only
 * disk, EISDIR from a folder in place of the file.
 */
const REFUSALS = new Set(['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'EISDIR', 'EEXIST', 'ENOENT']);
const UNWRITABLE = {
  code: 'UNWRITABLE',
  advice: 'make the folder and its files writable for this user, or choose another data folder',
} as const;
const FULL = { code: 'DISK_FULL', advice: 'free space on the disk, then start again' } as const;

/**
 * Refuses a file that does not begin like a SQLite database. SQLite would write to a file that it takes for an empty
 * database.
 */
function refuseOtherFiles(path: string, format: SqliteFormat): void {
  const head = Buffer.alloc(SQLITE_MAGIC.length);
  const fd = openSync(path, 'r');
  let length: number;
  try {
    length = readSync(fd, head);
  } finally {
    closeSync(fd);
  }
  if (length === 0 || head.toString('latin1') === SQLITE_MAGIC) return;
  throw new StorageError(
    'FOREIGN_FILE',
    path,
    `${format.what} at ${path} is not a SQLite database: the file belongs to another program, or its first bytes are damaged; ` +
      'choose another data folder, or restore a copy',
  );
}

/** Connections that have not synced the earlier run yet, because another program held the lock. */
const unsynced = new WeakSet<DatabaseSync>();

/** Returns false while the disk may lack a part of the WAL that `openSqliteFile` has found. @throws the error of SQLite or the system */
export function isEarlierRunSynced(db: DatabaseSync, path: string): boolean {
  if (unsynced.delete(db)) syncEarlierRun(db, path);
  return !unsynced.has(db);
}

/** The earlier run may have ended with a failed sync. */
function syncEarlierRun(db: DatabaseSync, path: string): void {
  if (pragmaNumber(db, 'synchronous') === 0) return;
  try {
    rewriteWal(db, path);
  } catch (error) {
    if (diagnose(error).code !== 'IN_USE') throw error;
    unsynced.add(db);
  }
}

function isEmpty(db: DatabaseSync): boolean {
  return pragmaNumber(db, 'application_id') === 0 && db.prepare('SELECT 1 FROM sqlite_schema').get() === undefined;
}

function create(db: DatabaseSync, path: string, format: SqliteFormat): void {
  // Each of the next steps would first wait for its whole `busy_timeout`.
  requireLocks(path, format.what);
  try {
    db.exec('PRAGMA journal_mode = WAL');
  } catch (error) {
    if (diagnose(error).code !== 'IN_USE') throw error;
    // Another process is creating the file too. A transaction waits for it, but a change of the journal ignores
    // `busy_timeout`.
    db.exec('BEGIN IMMEDIATE; ROLLBACK; PRAGMA journal_mode = WAL');
  }
  db.exec('BEGIN IMMEDIATE');
  // Another process may have created the tables in the meantime.
  if (isEmpty(db)) {
    db.exec(`${format.schema}
      PRAGMA application_id = ${format.applicationId};
      PRAGMA user_version = ${format.version};`);
  }
  db.exec('COMMIT');
}

function migrate(db: DatabaseSync, path: string, format: SqliteFormat): void {
  db.exec('BEGIN IMMEDIATE');
  try {
    // Another process may have migrated the file in the meantime.
    const version = fileVersion(db, path, format);
    for (const migration of format.migrations?.slice(version - format.version) ?? []) db.exec(migration);
    db.exec(`PRAGMA user_version = ${pragmaNumber(db, 'user_version') + newestVersion(format) - version}`);
    db.exec('COMMIT');
  } catch (error) {
    if (db.isTransaction) db.exec('ROLLBACK');
    throw error;
  }
}

function newestVersion(format: SqliteFormat): number {
  return format.version + (format.migrations?.length ?? 0);
}

/** @throws {StorageError} if the file is of another kind, or this program cannot read its version */
function fileVersion(db: DatabaseSync, path: string, format: SqliteFormat): number {
  if (pragmaNumber(db, 'application_id') !== format.applicationId) {
    throw new StorageError(
      'FOREIGN_FILE',
      path,
      `${format.what} at ${path} is a SQLite database of another program; choose another data folder`,
    );
  }
  const { version, level } = readVersion(db);
  if (version < format.version || version > newestVersion(format)) throw otherVersion(path, format, version);
  const { level: supported = 1 } = format;
  if (level <= supported) return version;
  throw new StorageError(
    'NEWER_VERSION',
    path,
    `${format.what} at ${path} belongs to a cluster with feature level ${level}, and this program supports level ${supported}; ` +
      'upgrade the program, or choose another data folder',
  );
}

function readVersion(db: DatabaseSync): { version: number; level: number } {
  const both = pragmaNumber(db, 'user_version');
  return { version: both % VERSIONS_PER_LEVEL, level: Math.floor(both / VERSIONS_PER_LEVEL) + 1 };
}

function otherVersion(path: string, format: SqliteFormat, version: number): StorageError {
  const newest = newestVersion(format);
  const isNewer = version > newest;
  return new StorageError(
    isNewer ? 'NEWER_VERSION' : 'OLDER_VERSION',
    path,
    `${format.what} at ${path} has format ${version} and this program reads format ${newest}; ` +
      `${isNewer ? 'upgrade the program' : 'use the program that wrote it'}, or choose another data folder`,
  );
}

function pragmaNumber(db: DatabaseSync, name: string): number {
  return Object.values(db.prepare(`PRAGMA ${name}`).get() ?? {})[0] as number;
}
