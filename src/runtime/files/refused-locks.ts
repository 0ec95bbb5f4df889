// SQLite reports a disk that refuses its locks as it reports a lock of another process. Waiting helps only in the
// second case.

import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { removeFile } from './remove-file.ts';

const SQLITE_BUSY = 5;

/** Returns whether even a file that no other process knows cannot be locked in this folder. */
export function refusesLocks(folder: string): boolean {
  const path = join(folder, `.swarmkeeper-lock-${randomUUID()}`);
  let db: DatabaseSync | undefined;
  try {
    db = new DatabaseSync(path);
    db.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE; ROLLBACK');
    return false;
  } catch (error) {
    return (error as { errcode?: number }).errcode === SQLITE_BUSY;
  } finally {
    db?.close();
    if (db) removeFile(path);
  }
}
