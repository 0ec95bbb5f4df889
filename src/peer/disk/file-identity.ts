import { type BigIntStats, statSync } from 'node:fs';
import type { FileIdentity, FileState } from './file-layer.ts';
import { orNothing } from './system-errors.ts';

const NUMBER = 'inode ';
const BORN = 'born ';
/** FAT and exFAT store times in steps of 10 ms, HFS+ in seconds. */
const COARSE_NS = 10_000_000n;

type Stats = Pick<BigIntStats, 'ino' | 'birthtimeNs' | 'ctimeNs' | 'size' | 'nlink'>;

/**
 * Identifies a file by its time of birth, or by its inode number if that time is missing or cannot be trusted.
 * @param tellsBirth whether this system reports times of birth at all; for tests
 */
export function identityOf({ ino, birthtimeNs, ctimeNs, size, nlink }: Stats, tellsBirth = hasStatx): FileIdentity {
  // Many files share a coarse time, and on FAT it moves with the time zone of the mount. A missing time is 0.
  const isExact = birthtimeNs % COARSE_NS !== 0n;
  // Windows passes the time on to a file that takes the name of a deleted one, and Wine reports the time of the last write.
  const isBorn = isExact && process.platform !== 'win32' && (birthtimeNs !== ctimeNs || tellsBirth());
  return { identity: isBorn ? BORN + birthtimeNs : NUMBER + ino, bytes: Number(size), links: Number(nlink) };
}

/**
 * Returns whether an identity is only an inode number, which proves little. exFAT numbers its files anew at each mount, so the
 * same file gets another number, and another file may get its number. ext4 gives the number of a deleted file to the next new one.
 */
export function isNumber(identity: string): boolean {
  return identity.startsWith(NUMBER);
}

/** Returns the time of birth in an identity, as a Unix time in whole milliseconds; undefined if it has none. */
export function birthMsOf(identity: string): number | undefined {
  return identity.startsWith(BORN) ? Math.floor(Number(identity.slice(BORN.length)) / 1e6) : undefined;
}

let isStatxThere: boolean | undefined;

/** Without statx, Node on Linux reports the time of the last change as the time of birth, even for /proc, which has none. */
function hasStatx(): boolean {
  isStatxThere ??= process.platform !== 'linux' || ['/proc', '/'].some(hasOwnBirthTime);
  return isStatxThere;
}

function hasOwnBirthTime(path: string): boolean {
  const stats = orNothing(() => statSync(path, { bigint: true }));
  return stats?.birthtimeNs !== stats?.ctimeNs;
}

export function stateOf({ size, mtimeNs, ctimeNs, ino }: BigIntStats): FileState {
  return { bytes: Number(size), mtimeNs, ctimeNs, inode: BigInt.asIntN(64, ino) };
}
