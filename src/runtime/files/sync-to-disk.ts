import { closeSync, constants, fdatasyncSync, fsyncSync, openSync } from 'node:fs';
import { open } from 'node:fs/promises';

// Windows syncs only what is open for writing (`FlushFileBuffers`), and some network file systems cannot sync folders. Use these
// functions to sync a folder, or a file that may be open only for reading.

/**
 * Waits until the bytes of an open file are on the disk.
 * @param path of the same file, to open it for writing if the system requires that
 * @throws the system's error
 */
export function syncFile(fd: number, path: string): void {
  try {
    fdatasyncSync(fd);
  } catch (error) {
    if (!isRefusal(error)) throw error;
    withOpen(path, constants.O_RDWR, fdatasyncSync);
  }
}

/**
 * Waits until the names in a folder are on the disk. Does nothing if the system cannot sync folders.
 * @throws the system's error
 */
export function syncFolder(folder: string): void {
  try {
    withOpen(folder, constants.O_RDONLY, fsyncSync);
  } catch (error) {
    if (!isRefusal(error)) throw error;
  }
}

/** Like `syncFolder`, for threads that must not wait for the disk. */
export async function syncFolderAsync(folder: string): Promise<void> {
  try {
    const handle = await open(folder);
    await handle.sync().finally(() => handle.close());
  } catch (error) {
    if (!isRefusal(error)) throw error;
  }
}

/** The system does not offer this sync. A sync that failed has another code, such as EIO or ENOSPC. */
function isRefusal(error: unknown): boolean {
  return REFUSALS.has((error as NodeJS.ErrnoException).code ?? '');
}

/** libuv reports Windows' "incorrect function" as EISDIR. */
const REFUSALS = new Set(['EPERM', 'EINVAL', 'ENOTSUP', 'EISDIR']);

function withOpen(path: string, flags: number, act: (fd: number) => void): void {
  const fd = openSync(path, flags);
  try {
    act(fd);
  } finally {
    closeSync(fd);
  }
}
