import { existsSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { CodedError } from '../../runtime/coded-error.ts';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { createPrivateFile, makePrivate, PRIVATE_FOLDER } from '../../runtime/files/private-files.ts';
import { closeQuietly, requireLocks, StorageError, storageError } from '../../runtime/files/sqlite-file.ts';

export const LOCK_FILE = 'lock.db';

/** Another process uses the folder. */
export class FolderInUseError extends CodedError<'IN_USE'> {
  override readonly name = 'FolderInUseError';

  constructor(folder: string, cause: unknown) {
    super('IN_USE', `another peer uses ${folder}: stop it, or choose another folder with --data`, { cause });
  }
}

/**
 * Locks the folder for this process. The system releases the lock when the process ends, even after a crash.
 * @throws {FolderInUseError} if another process has the lock
 * @throws {StorageError} for any other error of SQLite; a system error if the folder or the file cannot be created
 */
export function lockFolder(folder: string): { release(): void } {
  makeFolder(resolve(folder), PRIVATE_FOLDER);
  const path = join(folder, LOCK_FILE);
  if (!existsSync(path)) createPrivateFile(path);
  // Our own lock file is always empty, so leave any other file alone.
  const isOurs = statSync(path).size === 0;
  if (isOurs) makePrivate(path);
  let db: DatabaseSync | undefined;
  try {
    db = new DatabaseSync(path);
    // Nothing is ever committed, and a journal on the disk would need free space.
    if (isOurs) db.exec('PRAGMA journal_mode = MEMORY');
    // Not EXCLUSIVE, which takes a further step. Two processes that begin together could both fail.
    db.exec('BEGIN IMMEDIATE');
  } catch (cause) {
    closeQuietly(db);
    const error = lockError(path, cause);
    if (error.code !== 'IN_USE') throw error;
    requireLocks(path, 'the lock');
    throw new FolderInUseError(folder, cause);
  }
  return { release: () => closeQuietly(db) };
}

/** A lock holds no data, so damage needs other advice than in a database. */
export function lockError(path: string, cause: unknown): StorageError {
  const error = storageError(path, 'the lock', cause);
  if (error.code !== 'CORRUPT_FILE') return error;
  const message = `${path} is damaged or belongs to another program; move it away`;
  return new StorageError('FOREIGN_FILE', path, message, { cause });
}
