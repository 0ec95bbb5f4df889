import {
  closeSync,
  constants,
  existsSync,
  fdatasyncSync,
  fstatSync,
  openSync,
  readSync,
  realpathSync,
  statSync,
  writeSync,
} from 'node:fs';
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
 * them, and appends to them. But after a power cut, its recovery stops at the gap, and drops all later commits. For lost pages of
 * the database itself, see `forgetCheckpoints`.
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
 * Makes the next checkpoint copy the whole WAL again. Call this after a failed one, which may have lost pages of the database.
 *
 * It runs `dd`, because Node has no call that drops cached pages, and because closing the `-shm` file in this process would release
 * the locks of its connections.
 */
export function forgetCheckpoints(path: string): void {
  if (process.platform !== 'linux' || !existsSync(path)) return;
  const { spawnSync } = process.getBuiltinModule('node:child_process');
  const dd = (...operands: string[]) => spawnSync('dd', operands, { stdio: 'ignore' });
  // A checkpoint that a reader interrupts counts its pages as copied, without a sync. That count lasts while any program has the
  // database open (sqlite.org/walformat.html, section 2.1).
  const index = `${realpathSync(path)}-shm`;
  if (existsSync(index))
    dd('if=/dev/zero', `of=${index}`, 'bs=4', `seek=${BACKFILL_OFFSET / 4}`, 'count=1', 'conv=notrunc');
  // Lost pages are not safely written again while they are in the cache; see `writeDirectly`.
  dd(`if=${path}`, 'iflag=nocache', 'count=0');
}

const BACKFILL_OFFSET = 96;
/** A direct write drops whole groups of pages from the cache. No group crosses a multiple of this, so none goes before it is read. */
const REWRITE_BYTES = 8 << 20;
const BLOCK_BYTES = 4_096;

/** SQLite has no locks on the WAL, so closing these descriptors drops none. */
function rewrite(wal: string): void {
  // Node's types lack the alignment.
  const buffer = (Buffer.allocUnsafeSlow as (size: number, alignment: number) => Buffer)(REWRITE_BYTES, BLOCK_BYTES);
  const fd = openSync(wal, 'r+');
  try {
    for (let position = 0, { size } = fstatSync(fd); position < size;) {
      const length = readSync(fd, buffer, 0, buffer.length, position);
      if (length === 0) break;
      const isWritten = writeDirectly(wal, buffer, length, position);
      // This also restores the pages that a failed direct write has dropped from the cache.
      position += isWritten ? length : writeSync(fd, buffer, 0, length, position);
    }
    fdatasyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

/**
 * Writes past the cache, and pads the last block with zeros. Through the cache, ext4 can write a lost page again and still mark its
 * block as unwritten, so that it reads as zeros after a restart.
 * @returns false if this system cannot write directly, or the write has failed
 */
function writeDirectly(path: string, buffer: Buffer, length: number, position: number): boolean {
  if (constants.O_DIRECT === undefined) return false;
  const padded = Math.ceil(length / BLOCK_BYTES) * BLOCK_BYTES;
  buffer.fill(0, length, padded);
  try {
    const fd = openSync(path, constants.O_WRONLY | constants.O_DIRECT);
    try {
      return writeSync(fd, buffer, 0, padded, position) === padded;
    } finally {
      closeSync(fd);
    }
  } catch {
    return false;
  }
}
