import { fstatSync, statfsSync } from 'node:fs';
import { release } from 'node:os';
import { backgroundCall, callError, isMissingCall, nativeCall } from '../../net/linux/native-calls.ts';

export { fcntl, hasWriters } from '../../net/linux/file-lease.ts';

// System calls for files that Node does not offer. Load them with `loadNative`.

const syncfs: (fd: number) => number = nativeCall('int syncfs(int fd)');
const syncfsInBackground = backgroundCall<[fd: number]>('int syncfs(int fd)');
const fallocate: (fd: number, mode: number, offset: number, length: number) => number = nativeCall(
  'int fallocate(int fd, int mode, int64_t offset, int64_t length)',
);
const syncFileRange: (fd: number, offset: number, length: number, flags: number) => number = nativeCall(
  'int sync_file_range(int fd, int64_t offset, int64_t length, unsigned int flags)',
);
const lseek: (fd: number, offset: number, whence: number) => number = nativeCall(
  'int64_t lseek(int fd, int64_t offset, int whence)',
);

const renameat2: (fromFolder: number, from: string, toFolder: number, to: string, flags: number) => number = nativeCall(
  'int renameat2(int olddirfd, const char *oldpath, int newdirfd, const char *newpath, unsigned int flags)',
);

const AT_FDCWD = -100;
const RENAME_NOREPLACE = 1;
const RENAME_EXCHANGE = 2;
/** FALLOC_FL_PUNCH_HOLE needs FALLOC_FL_KEEP_SIZE. */
const PUNCH_HOLE = 0x02 | 0x01;
const SYNC_FILE_RANGE_WRITE = 2;
const SEEK_DATA = 3;
/** Errors of file systems without a call, and of systems that lack or forbid the call. */
const UNSUPPORTED: ReadonlySet<string> = new Set(['EOPNOTSUPP', 'ENOTSUP', 'EINVAL', 'ENOSYS', 'EPERM']);
/** The type of file systems that a program serves, such as exfat-fuse and ntfs-3g. */
const FUSE = 0x65735546;
const [major, minor] = release().split('.').map(Number);
/** Before Linux 5.8, syncfs does not report write errors. */
const reportsErrors = major > 5 || (major === 5 && minor >= 8);

/**
 * Syncs the whole file system of an open folder, so that one call covers any number of files.
 * @returns false if that would not make the files durable, so that each must be synced
 * @throws an error with the system's `code`, also for earlier write errors
 */
export function syncFileSystem(fd: number, folder: string): boolean {
  return isSyncable(folder) && hasSynced(syncfs(fd));
}

/** The same, while this thread does other work. */
export async function syncFileSystemInBackground(fd: number, folder: string): Promise<boolean> {
  return isSyncable(folder) && (await syncfsInBackground([fd], hasSynced));
}

/** Most kernels do not pass the call on to the program behind FUSE. */
function isSyncable(folder: string): boolean {
  return reportsErrors && statfsSync(folder).type !== FUSE;
}

function hasSynced(result: number): boolean {
  if (isMissingCall(result)) return false;
  if (result !== 0) throw callError('syncfs');
  return true;
}

/**
 * Reserves disk space for a range of an open file, and extends the file to its end. This halves the system's work for later writes, and
 * reports a full disk immediately.
 * @returns false if the file system does not support it
 * @throws an error with the system's `code`; the file may be longer than before
 */
export function preallocate(fd: number, offset: number, bytes: number): boolean {
  return isDone(fallocate(fd, 0, offset, bytes), 'fallocate');
}

/** See `PunchHole`. @throws an error with the system's `code` */
export function punchHole(fd: number, offset: number, bytes: number): boolean {
  return isDone(fallocate(fd, PUNCH_HOLE, offset, bytes), 'fallocate');
}

/** Returns the end of the hole at `offset`: `offset` itself if there is none or the system cannot tell, Infinity if no data follows. */
export function endOfHole(fd: number, offset: number): number {
  const data = lseek(fd, offset, SEEK_DATA);
  if (data >= 0) return Number(data);
  return callError('lseek').code === 'ENXIO' ? Number.POSITIVE_INFINITY : offset;
}

/** See `IsHole`. */
export function isHole(fd: number, offset: number, bytes: number): boolean {
  return endOfHole(fd, offset) >= offset + bytes && fstatSync(fd).size >= offset + bytes;
}

/** See `RenameCall`. @throws an error with the system's `code` */
export function renameNoReplace(from: string, to: string): boolean | undefined {
  if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) === 0) return true;
  const error = callError('renameat2');
  if (error.code === 'EEXIST') return false;
  if (UNSUPPORTED.has(error.code)) return undefined;
  throw error;
}

/** Swaps two files or folders in one step. @returns false if the disk cannot @throws an error with the system's `code` */
export function exchange(one: string, other: string): boolean {
  return isDone(renameat2(AT_FDCWD, one, AT_FDCWD, other, RENAME_EXCHANGE), 'renameat2');
}

/**
 * Starts writing cached data of a file to the disk, without waiting, so that a later sync has less to do. Only that sync makes
 * the data durable, so it does not matter if this call fails.
 */
export function startWriting(fd: number, offset: number, bytes: number): void {
  syncFileRange(fd, offset, bytes, SYNC_FILE_RANGE_WRITE);
}

/** Returns false if the call that has just returned `result` is not supported. */
function isDone(result: number, call: string): boolean {
  if (result === 0) return true;
  const error = callError(call);
  if (UNSUPPORTED.has(error.code)) return false;
  throw error;
}
