import { statfsSync } from 'node:fs';

/** As `statfs` reports them on Linux. */
export const SMB_DISKS: readonly number[] = [0xff534d42, 0xfe534d42];

/**
 * Returns whether a path is on an SMB share that Linux has mounted. There, a rename onto an open file fails with EACCES,
 * and yet deletes that file when it is closed. A folder with an open file in it cannot be renamed.
 */
export function isOnSmbShare(path: string | Buffer): boolean {
  try {
    return process.platform === 'linux' && SMB_DISKS.includes(statfsSync(path).type);
  } catch {
    // The caller's next use of the path reports the reason.
    return false;
  }
}
