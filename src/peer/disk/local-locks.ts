// Some network disks grant every lock without asking their server. Two machines can then hold the same lock, and no
// call fails. Only the table of mounts shows this.

import { sep } from 'node:path';
import { type Mount, readMounts } from './mount-points.ts';

const ALWAYS_LOCAL = ['fuse.sshfs', 'fuse.rclone'];
const NFS_OPTIONS = ['nolock', 'local_lock=all', 'local_lock=posix'];
const LOCAL_WITH: ReadonlyMap<string, readonly string[]> = new Map([
  ['cifs', ['nobrl']],
  ['smb3', ['nobrl']],
  ['nfs', NFS_OPTIONS],
  ['nfs4', NFS_OPTIONS],
]);

/** Returns whether other machines may use a path without seeing its locks. @param path absolute, and without links */
export function hasLocalLocks(path: string, mounts: readonly Mount[] = readMounts() ?? []): boolean {
  const around = mounts.filter((mount) => mount.path === sep || (path + sep).startsWith(mount.path + sep));
  const nearest = around.toSorted((a, b) => a.path.length - b.path.length).at(-1);
  if (!nearest) return false;
  const { type, options } = nearest;
  return ALWAYS_LOCAL.includes(type) || options.some((option) => LOCAL_WITH.get(type)?.includes(option));
}
