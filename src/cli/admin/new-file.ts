import { randomBytes } from 'node:crypto';
import { accessSync, constants, createWriteStream, existsSync } from 'node:fs';
import { link, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Readable } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import { newFileProblem } from '../../runtime/files/file-problem.ts';
import { PRIVATE_FILE } from '../../runtime/files/private-files.ts';
import { renamePatiently } from '../../runtime/files/rename-patiently.ts';
import { syncFolderAsync } from '../../runtime/files/sync-to-disk.ts';
import { CommandError } from '../command-error.ts';

/** Errors of file systems without hard links. On Windows, it is EISDIR. */
const NO_LINKS = new Set(['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EISDIR']);
/** Calls of the system whose errors do not name the file. */
const WRITING = new Set(['write', 'fsync']);

/**
 * Checks that a new file can be created, before the work of making its content.
 * @throws {CommandError} EEXIST, or the system's code if its folder cannot be used
 */
export function checkNewFile(path: string): void {
  if (existsSync(path)) throw existing(path);
  try {
    // With the dot, this fails if the folder is a file.
    accessSync(`${dirname(path)}/.`, constants.W_OK);
  } catch (error) {
    throw unwritten(path, error as Error);
  }
}

/**
 * Writes a stream to a new file that only this user can read. The file gets its name when it is complete and on the disk; an existing file
 * is never replaced.
 * @param check called with the path of the complete file before it gets its name; it may throw
 * @throws {CommandError} EEXIST, or the system's code if the file cannot be written
 */
export async function writeNewFile(
  path: string,
  content: Readable,
  { signal, check }: { readonly signal: AbortSignal; readonly check: (part: string) => Promise<void> },
): Promise<void> {
  const part = `${path}.${randomBytes(4).toString('hex')}.part`;
  try {
    const file = createWriteStream(part, { mode: PRIVATE_FILE, flags: 'wx', flush: true });
    // If writing fails after the connection of an HTTP reply has closed, `pipeline` never settles. So wait for the file.
    pipeline(content, file, { signal }).catch(() => {});
    await finished(file);
    await check(part);
    // Unlike `rename`, this fails if the file exists by now.
    await link(part, path).catch(async (error: NodeJS.ErrnoException) => {
      if (error.code === 'EEXIST') throw existing(path);
      if (!NO_LINKS.has(error.code ?? '')) throw error;
      if (existsSync(path)) throw existing(path);
      await renamePatiently(part, path);
    });
    await syncFolderAsync(dirname(path)).catch(async (error: NodeJS.ErrnoException) => {
      // A drop folder cannot be opened.
      if (error.code === 'EACCES') return;
      await rm(path);
      throw error;
    });
  } catch (error) {
    const { syscall = '', path: place } = error as NodeJS.ErrnoException;
    // Other errors are about the content.
    throw place === part || WRITING.has(syscall) ? unwritten(path, error as Error) : error;
  } finally {
    await rm(part, { force: true });
  }
}

function unwritten(path: string, error: NodeJS.ErrnoException): CommandError {
  return new CommandError(error.code ?? 'UNWRITABLE', `cannot write ${path}: ${newFileProblem(path, error)}`, {
    cause: error,
  });
}

function existing(path: string): CommandError {
  return new CommandError('EEXIST', `${path} already exists; choose another name, or delete that file`);
}
