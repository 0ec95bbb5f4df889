import { dirname } from 'node:path';
import { getSystemErrorMessage } from 'node:util';

/** Says why the system refused to open, read or write a file or folder, and what to do. */
export function fileProblem(error: NodeJS.ErrnoException): string {
  return PROBLEMS[error.code ?? ''] ?? systemReason(error);
}

/** Does the same for a file that could not be created. */
export function newFileProblem(path: string, error: NodeJS.ErrnoException): string {
  return error.code === 'ENOENT' ? `there is no folder ${dirname(path)}; create it first` : fileProblem(error);
}

/** Adds the path to an error about an open file, which lacks it. */
export function withPath(error: NodeJS.ErrnoException, path: string): Error {
  if (error.syscall !== undefined) error.path ??= path;
  return error;
}

/** Returns the system's reason for an error without its code and path, such as `permission denied`. */
export function systemReason({ errno, message }: NodeJS.ErrnoException): string {
  return (errno === undefined ? undefined : getSystemErrorMessage(errno)) ?? message;
}

const NO_PERMISSION = 'you have no permission; change the permissions, or run this as another user';
const FULL = 'the disk is full; free some space, or choose another place';

const PROBLEMS: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file or folder; check the path',
  ENOTDIR: 'part of the path is a file, not a folder; check the path',
  EISDIR: 'it is a folder, not a file; check the path',
  EACCES: NO_PERMISSION,
  EPERM: NO_PERMISSION,
  EROFS: 'the disk is read-only; choose another place',
  ENOSPC: FULL,
  EDQUOT: FULL,
};
