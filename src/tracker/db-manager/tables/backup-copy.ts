import { rmSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { closeQuietly, storageError } from '../../../runtime/files/sqlite-file.ts';

/**
 * Removes the key of connection IDs from a copy, so that nobody who finds a backup can use it against the running cluster.
 * @throws {StorageError} if this fails; the copy does not exist then
 */
export function removeSecret(copy: string): void {
  let db: DatabaseSync | undefined;
  try {
    db = new DatabaseSync(copy);
    // Also overwrites the bytes that become free.
    db.exec('PRAGMA secure_delete = ON; UPDATE META SET secret = NULL');
  } catch (error) {
    // Windows cannot remove a database that is open.
    closeQuietly(db);
    rmSync(copy, { force: true });
    throw storageError(copy, 'the copy of the tables', error);
  } finally {
    closeQuietly(db);
  }
}
