// SQLite keeps a part of a database in files beside it, and finds them by their names. With those of another database,
// it damages the one that it opens (sqlite.org/howtocorrupt.html, section 1.4). So they are never separated.

import { readSync } from 'node:fs';
import { lstat, type RealTree, withOpen } from '../real-tree.ts';
import { parentOf } from '../slashed-paths.ts';
import { orNothing } from '../system-errors.ts';

const DATABASE_HEAD = Buffer.from('SQLite format 3\0');
const JOURNAL_HEAD = Buffer.from('d9d505f920a163d7', 'hex');
const WAL_HEAD = Buffer.from('377f06', 'hex');
/** This byte of a database's header tells its journal mode. */
const READ_VERSION_AT = 19;
const WAL_VERSION = 2;
const DASH = 0x2d;

const COMPANION_ENDINGS = ['-wal', '-shm', '-journal'] as const;

/** Returns the path of the database that a file would belong to; undefined if its name is not that of a companion. */
export function databaseOf(path: string): string | undefined {
  // Scans and updates ask this for each file.
  if (path[path.length - 4] !== '-' && path[path.length - 8] !== '-') return undefined;
  for (const ending of COMPANION_ENDINGS) {
    if (!path.endsWith(ending)) continue;
    const database = path.slice(0, -ending.length);
    return database === '' || database.endsWith('/') ? undefined : database;
  }
  return undefined;
}

/** Rules out most names by their bytes. @param end of the name */
export function mayBeCompanion(bytes: Uint8Array, end: number): boolean {
  return bytes[end - '-wal'.length] === DASH || bytes[end - '-journal'.length] === DASH;
}

export function companionsOf(database: string): string[] {
  return COMPANION_ENDINGS.map((ending) => database + ending);
}

/** Returns the companions that can hold data, by the rule of `isCompanion`. @param database a full path */
export function logsOf(database: string): string[] {
  const journal = `${database}-journal`;
  const isOfSqlite = beginsWith(headerOf(database), DATABASE_HEAD) || hasChanges(journal);
  return isOfSqlite ? [`${database}-wal`, journal] : [`${database}-wal`];
}

/** Returns whether a file is a log that SQLite would apply to the database beside it. */
export function hasChanges(fullPath: string): boolean {
  const header = headerOf(fullPath);
  return beginsWith(header, WAL_HEAD) || beginsWith(header, JOURNAL_HEAD);
}

/** Returns the companions that a path has on the disk, whether or not a file is there itself. */
export function presentCompanions(tree: RealTree, database: string): string[] {
  // A name may be too long to exist.
  return companionsOf(database).filter(
    (path) => orNothing(() => tree.lstat(path))?.isFile() && isCompanion(tree, path),
  );
}

/** People end other names in `-journal` too. @param path has the name of a companion */
export function isCompanion(tree: RealTree, path: string): boolean {
  if (!path.endsWith('-journal')) return true;
  return hasHead(tree, databaseOf(path)!, DATABASE_HEAD) || hasHead(tree, path, JOURNAL_HEAD);
}

/**
 * Returns whether a file is the `-shm` or an empty log of a real database. Even a reader creates these, and they hold
 * no data. Other names cost no system call.
 */
export function isScratchFile(fullPath: string, bytes: number): boolean {
  const database = databaseOf(fullPath);
  if (database === undefined) return false;
  return (bytes === 0 || fullPath.endsWith('-shm')) && beginsWith(headerOf(database), DATABASE_HEAD);
}

export function isInWalMode(fullPath: string): boolean {
  const header = headerOf(fullPath);
  return beginsWith(header, DATABASE_HEAD) && header[READ_VERSION_AT] === WAL_VERSION;
}

function hasHead(tree: RealTree, path: string, head: Buffer): boolean {
  return tree.isFolder(parentOf(path)) && beginsWith(headerOf(tree.at(path)), head);
}

function beginsWith(header: Buffer, head: Buffer): boolean {
  return header.subarray(0, head.length).equals(head);
}

/** Returns zeros for anything but a readable file. */
function headerOf(fullPath: string): Buffer {
  const header = Buffer.alloc(READ_VERSION_AT + 1);
  orNothing(() => lstat(fullPath)?.isFile() && withOpen(fullPath, (fd) => readSync(fd, header)));
  return header;
}
