import { statfsSync } from 'node:fs';
import { constants } from 'node:os';
import { SMB_DISKS } from '../../runtime/files/smb-share.ts';
import { callError, nativeCall } from './native-calls.ts';

export const fcntl: (fd: number, command: number, value: number) => number = nativeCall(
  'int fcntl(int fd, int command, intptr_t value)',
);

const F_SETSIG = 10;
const F_SETLEASE = 1024;
const F_RDLCK = 0;
/** NFS, CIFS and SMB2 also refuse a lease if their server has not granted one. */
const LEASED_BY_SERVER: ReadonlySet<number> = new Set([0x6969, ...SMB_DISKS]);

/**
 * The kernel grants a read lease only for a file without writers. It ends when `fd` is closed.
 * @returns undefined if the system does not tell
 */
export function hasWriters(fd: number, path: string): boolean | undefined {
  // A program that opens the file during the lease sends us a signal. The usual SIGIO would end this process.
  if (fcntl(fd, F_SETSIG, constants.signals.SIGURG) !== 0) return undefined;
  if (fcntl(fd, F_SETLEASE, F_RDLCK) === 0) return false;
  const isRefused = callError('fcntl').code === 'EAGAIN';
  return isRefused && !LEASED_BY_SERVER.has(statfsSync(path).type) ? true : undefined;
}
