// A database whose tables an earlier release has left. A command of that release may still be running with it.

import { existsSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { closeQuietly, StorageError } from '../../../../runtime/files/sqlite-file.ts';
import { BUSY_MS } from '../../../base/peer-file.ts';
import { PEER_FORMAT } from '../database-format.ts';
import { TABLE_STEPS } from './table-steps.ts';

const SQLITE_BUSY = 5;
const RECHECK_MS = 100;

/** Returns false for a missing or damaged file too, because opening it deals with that. */
export function hasOldTables(path: string): boolean {
  if (!existsSync(path)) return false;
  let db: DatabaseSync | undefined;
  try {
    db = new DatabaseSync(path, { readOnly: true, timeout: BUSY_MS });
    const { application_id: id, user_version: version } = db
      .prepare('SELECT * FROM pragma_application_id, pragma_user_version')
      .get()!;
    return id === PEER_FORMAT.applicationId && Number(version) < PEER_FORMAT.version + TABLE_STEPS.length;
  } catch {
    return false;
  } finally {
    closeQuietly(db);
  }
}

/**
 * Makes sure that opening a database will not change the tables under another process. It waits a few seconds, because
 * that process may be one of this release, which is about to migrate them.
 * @throws {StorageError} IN_USE
 */
export async function requireSafeToMigrate(path: string, sleep: (ms: number) => Promise<unknown>): Promise<void> {
  for (let waitedMs = 0; hasOldTables(path) && isOpenElsewhere(path); waitedMs += RECHECK_MS) {
    if (waitedMs >= BUSY_MS) {
      const problem = `a command of an older release still uses ${path}`;
      throw new StorageError('IN_USE', path, `${problem}; end that command, then try again`);
    }
    await sleep(RECHECK_MS);
  }
}

/** Each connection to a database with a WAL keeps a shared lock, even while it is idle. */
function isOpenElsewhere(path: string): boolean {
  let db: DatabaseSync | undefined;
  try {
    db = new DatabaseSync(path);
    db.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; ROLLBACK');
    return false;
  } catch (error) {
    return ((error as { errcode: number }).errcode & 0xff) === SQLITE_BUSY;
  } finally {
    closeQuietly(db);
  }
}
