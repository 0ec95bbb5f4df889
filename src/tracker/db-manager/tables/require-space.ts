import { statfsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { StorageError, storageError } from '../../../runtime/files/sqlite-file.ts';
import { walBytes } from '../../../runtime/files/wal-file.ts';

/**
 * Copies of the tables that an instance makes while it runs. `leavesBytes` is the room that a copy leaves for the log, because an instance
 * stops if it cannot write its log.
 */
const COPIES = {
  backup: {
    what: 'a backup',
    times: 1,
    leavesBytes: 256 << 20,
    advice: 'free some space, or ask another instance',
  },
  // It is packed into a second file. Only the master can make it, so it leaves no more room than the log may need meanwhile.
  snapshot: {
    what: 'a copy of the tables for another instance',
    times: 2,
    leavesBytes: 32 << 20,
    advice: 'free some space',
  },
} as const;

/**
 * Checks that the disk has room for a copy of the tables.
 * @throws {StorageError} DISK_FULL, or UNWRITABLE if there is no such folder
 */
export function requireSpace(tables: string, copy: string, purpose: keyof typeof COPIES): void {
  const { what, times, leavesBytes, advice } = COPIES[purpose];
  const free = freeBytes(copy, what);
  const size = statSync(tables).size + walBytes(tables);
  const needed = times * size + leavesBytes;
  if (free >= needed) return;
  const mib = (bytes: number) => `${Math.ceil(bytes / 2 ** 20)} MiB`;
  throw new StorageError(
    'DISK_FULL',
    copy,
    `${what} needs ${mib(needed)} of free space for a moment, and the disk with ${dirname(copy)} has ${mib(free)}: ${advice}`,
  );
}

function freeBytes(copy: string, what: string): number {
  try {
    const { bavail, bsize } = statfsSync(dirname(copy));
    return bavail * bsize;
  } catch (error) {
    throw storageError(copy, what, error);
  }
}
