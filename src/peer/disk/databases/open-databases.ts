// A connection of SQLite opens its database immediately, but the log only at its first statement, and by name. If the
// database was replaced in between, the connection writes pages of the old one into the log of the new one. No file or
// lock shows such a connection, and no renaming makes it safe, so the update must wait.
//
// A connection that has opened its log follows both files when they are renamed.

import { type Holder, holdersOf } from '../file-holders.ts';
import { FileError } from '../file-layer.ts';
import { type SwitchCalls, withOpen } from '../real-tree.ts';
import { orNothing } from '../system-errors.ts';
import { isInWalMode } from './database-files.ts';
import { mayOthersWrite } from './other-writers.ts';

const SMALLEST_PAGE_BYTES = 512;

/** Rules out most files without a system call. A connection creates a missing database as an empty file. */
export function mayBeDatabase(bytes: number): boolean {
  return bytes % SMALLEST_PAGE_BYTES === 0;
}

/**
 * Refuses to take a file from its path if a connection could then damage a database or lose rows.
 * @param successor the staged file that will take the path
 * @throws {FileError} DATABASE_OPEN
 */
export function requireMovable(path: string, successor: string | undefined, calls: SwitchCalls): void {
  // Windows itself refuses to move a file that SQLite has open.
  if (process.platform === 'win32') return;
  const usesLog = isInWalMode(path) || (successor !== undefined && isInWalMode(successor));
  const obstacle = usesLog ? obstacleOf(path, calls) : undefined;
  if (obstacle !== undefined) throw new FileError('DATABASE_OPEN', path, obstacle);
}

/** Returns why a database must stay, in words for the user. */
function obstacleOf(path: string, calls: SwitchCalls): string | undefined {
  const askKernel = (): boolean | undefined => orNothing(() => withOpen(path, (fd) => calls.hasWriters?.(fd, path)));
  if (askKernel() === false) return undefined;
  const ofLog = holdersOf(`${path}-wal`) ?? [];
  const holders = holdersOf(path);
  const writers = holders?.filter(({ mayWrite }) => mayWrite) ?? [];
  // Each connection has descriptors of its own for both files.
  const withoutLog = writers.find(({ pid }) => countOf(holders!, pid) > countOf(ofLog, pid));
  if (withoutLog) return openIn(`process ${withoutLog.pid}`, path);
  // Programs may have come and gone during the search.
  const hasWriters = askKernel();
  if (hasWriters === false) return undefined;
  const seesAll = holders !== undefined && !mayOthersWrite(path);
  if (hasWriters) return seesAll && writers.length > 0 ? undefined : openIn('another program', path);
  if (seesAll) return undefined;
  return `this system cannot tell whether the database ${path} is open; close its programs and move it away, so that it can be updated`;
}

export function openIn(program: string, path: string): string {
  return `${program} has the database ${path} open; close it there, so that it can be updated`;
}

function countOf(holders: readonly Holder[], pid: string): number {
  return holders.filter((holder) => holder.pid === pid).length;
}
