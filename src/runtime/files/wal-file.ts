import { closeSync, fdatasyncSync, openSync, readSync, realpathSync, statSync, writeSync } from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';

/** Returns the path of a database's WAL. SQLite resolves symbolic links, and puts the WAL beside the real file. */
export function walOf(path: string): string {
  return `${realpathSync(path)}-wal`;
}

/** Returns the size of a database's WAL; 0 if there is none. */
export function walBytes(path: string): number {
  return statSync(walOf(path), { throwIfNoEntry: false })?.size ?? 0;
}

/**
 * Writes every byte of the WAL again, and syncs it. Call this before any commit that may follow a failed sync.
 *
 * After a failed sync, Linux keeps the lost pages in its cache and calls them clean, so no later sync writes them. SQLite reads
 * them, and appends to them. But after a power cut, its recovery stops at the gap, and drops all later commits. Lost pages of the
 * database itself need no repair, because the next checkpoint writes them again.
 * @param db the connection that writes `path`, outside of a transaction
 * @throws the error of SQLite or the system
 */
export function rewriteWal(db: DatabaseSync, path: string): void {
  if (walBytes(path) === 0) return;
  // The lock keeps other connections from writing to the WAL meanwhile.
  db.exec('BEGIN IMMEDIATE');
  try {
    rewrite(walOf(path));
  } finally {
    db.exec('ROLLBACK');
  }
}

/**
 * Makes the next checkpoint copy the whole WAL again. Call this after a failed one, once the connections are closed.
 *
 * A checkpoint that a reader interrupts counts its pages as copied, without a sync. That count is in the `-shm` file, and lasts while any
 * program has the database open (sqlite.org/walformat.html, section 2.1).
 */
export function forgetCheckpoints(path: string): void {
  try {
    const fd = openSync(`${realpathSync(path)}-shm`, 'r+');
    try {
      writeSync(fd, new Uint8Array(4), 0, 4, BACKFILL_OFFSET);
    } finally {
      closeSync(fd);
    }
  } catch {
    // Without the file there is no count. The caller reports the failure of the disk.
  }
}

const BACKFILL_OFFSET = 96;
const REWRITE_BYTES = 256 << 10;

/** SQLite has no locks on the WAL, so closing this descriptor drops none. */
function rewrite(wal: string): void {
  const buffer = Buffer.allocUnsafe(REWRITE_BYTES);
  const fd = openSync(wal, 'r+');
  try {
    for (let position = 0; ;) {
      const length = readSync(fd, buffer, 0, buffer.length, position);
      if (length === 0) break;
      position += writeSync(fd, buffer, 0, length, position);
    }
    fdatasyncSync(fd);
  } finally {
    closeSync(fd);
  }
}
