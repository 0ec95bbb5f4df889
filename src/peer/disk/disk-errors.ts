import { systemReason } from '../../runtime/files/file-problem.ts';
import { FileError, type FileErrorCode } from './file-layer.ts';

/** Says what an error of the file system means for the user, and what to do. */
export function fileError(fullPath: string, error: unknown): FileError {
  if (error instanceof FileError) return error;
  const { code } = error as NodeJS.ErrnoException;
  const [ours, advice] = MEANINGS[code ?? ''] ?? ['FILE_FAILED', 'check the disk'];
  return new FileError(ours, fullPath, `${fullPath}: ${systemReason(error as Error)}; ${advice}`, { cause: error });
}

export function missing(fullPath: string): FileError {
  return new FileError('MISSING', fullPath, `${fullPath} no longer exists; put it back, or re-check the content`);
}

/** @throws {FileError} if it is a link, or no regular file */
export function requireFile(fullPath: string, stats: { isFile(): boolean; isSymbolicLink(): boolean }): void {
  if (stats.isSymbolicLink()) throw leadsElsewhere(fullPath);
  if (!stats.isFile()) throw new FileError('NOT_A_FILE', fullPath, `${fullPath} is not a regular file; move it away`);
}

/** @throws {FileError} if it is a link, or no folder */
export function requireFolder(fullPath: string, stats: { isDirectory(): boolean; isSymbolicLink(): boolean }): void {
  if (stats.isSymbolicLink()) throw leadsElsewhere(fullPath);
  if (stats.isDirectory()) return;
  throw new FileError('NOT_A_FILE', fullPath, `${fullPath} is in the way of a folder; move it away`);
}

export function leadsElsewhere(fullPath: string): FileError {
  return new FileError('LEADS_ELSEWHERE', fullPath, `${fullPath} is a link, which is not followed; move it away`);
}

const UNWRITABLE: [FileErrorCode, string] = ['UNWRITABLE', 'make the folder writable for this user, or choose another'];
/** This also concerns files that are only read, to share them. */
const NOT_ALLOWED: [FileErrorCode, string] = ['UNWRITABLE', 'change the permissions, or choose another folder'];
const FULL: [FileErrorCode, string] = ['DISK_FULL', 'free space on the disk, then resume'];
const MEANINGS: Readonly<Record<string, [FileErrorCode, string]>> = {
  EACCES: NOT_ALLOWED,
  EPERM: NOT_ALLOWED,
  EROFS: UNWRITABLE,
  ENOSPC: FULL,
  EDQUOT: FULL,
  EMFILE: ['FILE_FAILED', 'raise the limit on open files (ulimit -n)'],
  ENFILE: ['FILE_FAILED', 'close other programs'],
  ENOMEM: ['FILE_FAILED', 'close other programs'],
  ENAMETOOLONG: ['FILE_FAILED', 'choose a shorter path, or another disk'],
  EFBIG: ['DISK_FULL', 'the file system does not support files this large; choose another'],
  ENOENT: ['MISSING', 'put it back, or re-check the content'],
  ELOOP: ['LEADS_ELSEWHERE', 'links are not followed; move it away'],
  ENOTDIR: ['NOT_A_FILE', 'a file is in the way of a folder; move it away'],
  // A socket.
  ENXIO: ['NOT_A_FILE', 'it is not a regular file; move it away'],
  EISDIR: ['NOT_A_FILE', 'a folder is in the way of a file; move it away'],
  EEXIST: ['NOT_A_FILE', 'a file is in the way of a folder; move it away'],
};
