import { existsSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { CodedError } from '../../runtime/coded-error.ts';
import { makeFolder } from '../../runtime/make-folder.ts';
import { createPrivateFile, makePrivate, PRIVATE_FOLDER } from '../../runtime/private-files.ts';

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
 * @throws {FolderInUseError} if another process has the lock; a system error if the folder cannot be created
 */
export function lockFolder(folder: string): { release(): void } {
  makeFolder(resolve(folder), PRIVATE_FOLDER);
  const path = join(folder, LOCK_FILE);
  if (!existsSync(path)) createPrivateFile(path);
  // Our own lock file is always empty, so leave any other file alone.
  else if (statSync(path).size === 0) makePrivate(path);
  const db = new DatabaseSync(path);
  try {
    // Not EXCLUSIVE, which takes a further step. Two processes that begin together could both fail.
    db.exec('BEGIN IMMEDIATE');
  } catch (cause) {
    db.close();
    throw new FolderInUseError(folder, cause);
  }
  return { release: () => db.close() };
}
