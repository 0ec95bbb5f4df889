// Tells whether the peer of a data folder runs, and in which process. Unlike a note with a process id, its lock cannot
// be out of date.

import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { FolderInUseError, LOCK_FILE, lockFolder } from '../../../peer/disk/folder-lock.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { lastingFolder } from './peer-folder.ts';

/** Returns whether any process uses the folder of the peer that keeps everything. It takes the lock for a moment. */
export function isPeerFolderInUse(data: string | undefined): boolean {
  if (!existsSync(join(lastingFolder(data), LOCK_FILE))) return false;
  try {
    lockFolder(lastingFolder(data)).release();
    return false;
  } catch (error) {
    if (error instanceof FolderInUseError) return true;
    throw error;
  }
}

/** Returns whether a process has the lock of that folder open; undefined on systems that do not show it. */
export function holdsPeerFolder(pid: number, data: string | undefined): boolean | undefined {
  if (process.platform !== 'linux' || !existsSync('/proc/self/fd')) return undefined;
  const lock = identityOf(join(lastingFolder(data), LOCK_FILE));
  try {
    return (
      lock !== undefined && readdirSync(`/proc/${pid}/fd`).some((fd) => identityOf(`/proc/${pid}/fd/${fd}`) === lock)
    );
  } catch (error) {
    // The process has ended, or belongs to another user.
    if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes(codeOf(error) ?? '')) return false;
    throw error;
  }
}

function identityOf(path: string): string | undefined {
  try {
    const { dev, ino } = statSync(path, { bigint: true });
    return `${dev} ${ino}`;
  } catch {
    // A running process closes files at any time.
    return undefined;
  }
}
