import { type BigIntStats, fchmodSync, fstatSync, lutimesSync } from 'node:fs';
import { fileTime } from '../../runtime/files/file-time.ts';
import type { AttributeName, FileAttributes } from './file-layer.ts';
import { codeOf } from './system-errors.ts';

/** FAT stores times in steps of two seconds. */
export const COARSEST_US = 2_000_000;
/** Errors of disks that cannot store an attribute, or that give all their files to another user. */
const REFUSALS: ReadonlySet<string> = new Set(['EPERM', 'EACCES', 'ENOSYS', 'ENOTSUP', 'EOPNOTSUPP', 'EINVAL']);
/** Windows has no modes, only a flag for read-only files that also prevents replacing them. */
export const HAS_MODES = process.platform !== 'win32';

/**
 * Gives an open file a mode and a time, as far as its disk can.
 * @param fullPath its path
 * @returns the attributes that the disk did not keep
 * @throws the system's error
 */
export function applyAttributes(fd: number, fullPath: string, given: FileAttributes): AttributeName[] {
  const before = fstatSync(fd, { bigint: true });
  const wanted = given.staysClosed ? { ...given, mode: given.mode & ~deniedRights(Number(before.mode)) } : given;
  // Its other name may be in a snapshot of the user.
  if (before.nlink > 1) return missingAttributes(before, wanted);
  if (!hasMode(before, wanted)) unlessRefused(() => fchmodSync(fd, wanted.mode));
  if (wanted.mtimeUs !== undefined && Number(before.mtimeNs / 1000n) !== wanted.mtimeUs) {
    const time = fileTime(wanted.mtimeUs);
    // By its path, because Windows refuses this for a file that is open only for reading.
    unlessRefused(() => lutimesSync(fullPath, time, time));
  }
  // Some disks report success and change nothing.
  return missingAttributes(fstatSync(fd, { bigint: true }), wanted);
}

export function missingAttributes(stats: BigIntStats, wanted: FileAttributes): AttributeName[] {
  const missing: AttributeName[] = hasMode(stats, wanted) ? [] : ['mode'];
  const { mtimeUs } = wanted;
  if (mtimeUs !== undefined && Math.abs(Number(stats.mtimeMs) * 1000 - mtimeUs) > COARSEST_US) missing.push('time');
  return missing;
}

/** @throws the system's error, unless it says that the disk has no such attribute */
export function unlessRefused(act: () => void): void {
  try {
    act();
  } catch (error) {
    if (!REFUSALS.has(codeOf(error))) throw error;
  }
}

/** Returns the rights that the group and others lack, except for running a file that they can read: a new file lacks that anyway. */
function deniedRights(mode: number): number {
  const lacked = ~mode & 0o077;
  const runOfReaders = (mode & 0o044) >> 2;
  return lacked & ~runOfReaders;
}

function hasMode(stats: BigIntStats, { mode }: FileAttributes): boolean {
  return !HAS_MODES || (Number(stats.mode) & 0o7777) === mode;
}
