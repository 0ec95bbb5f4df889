import { chmodSync, closeSync, fchmodSync, openSync, statSync } from 'node:fs';

// A data folder is private to the user who runs the program, whatever the umask. It shows who shares what, and contains passkeys
// and the cluster's secret.

export const PRIVATE_FOLDER = 0o700;
export const PRIVATE_FILE = 0o600;

/** Creates an empty file that only this user can read and write. @throws the system's error */
export function createPrivateFile(path: string): void {
  const fd = openSync(path, 'a', PRIVATE_FILE);
  try {
    fchmodSync(fd, PRIVATE_FILE);
  } catch {
    // Some file systems have no modes (FAT). The umask can only have removed rights, so a failure here is harmless.
  } finally {
    closeSync(fd);
  }
}

/** Removes all rights of other users. Use it only for files and folders that certainly belong to this program. */
export function makePrivate(path: string): void {
  try {
    const { mode } = statSync(path);
    if ((mode & RIGHTS_OF_OTHERS) !== 0) chmodSync(path, mode & RIGHTS_OF_OWNER);
  } catch {
    // The path does not exist, or its owner or file system does not allow the change. That must not keep an instance from
    // starting.
  }
}

const RIGHTS_OF_OWNER = 0o700;
const RIGHTS_OF_OTHERS = 0o077;
