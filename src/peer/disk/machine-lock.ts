// A lock that all processes of one machine can hold together, and that keeps other machines out. Its file names a
// machine. Each holder keeps a read transaction open, so SQLite lets nobody change the name until the last has ended.
// The file has no WAL, which would not work across machines.

import { existsSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { createPrivateFile, PRIVATE_FOLDER } from '../../runtime/files/private-files.ts';
import { removeFile } from '../../runtime/files/remove-file.ts';
import { ownPartOf } from '../../runtime/files/replace-file.ts';
import { closeQuietly, requireLocks, StorageError } from '../../runtime/files/sqlite-file.ts';
import { lockError } from './folder-lock.ts';
import { renameIfFree } from './rename-file.ts';
import { orNothing } from './system-errors.ts';

/** A whole room may be trying to take the lock. */
const READ_MS = 30_000;
/** A process that reads the name for longer than this holds the lock. */
const WRITE_MS = 100;
/** How often to try to write the first name. Other processes hold an empty file only for a moment. */
const FIRST_NAME_TRIES = 30;
/** A journal on the disk would need free space. */
const SETTINGS = 'PRAGMA page_size = 512; PRAGMA journal_mode = MEMORY';

export interface LockingMachine {
  readonly name: string;
  /** Stays the same until the machine restarts, even if it gets another name. Empty if the system does not tell. */
  readonly boot: string;
}

export type MachineLock =
  { readonly isHeld: true; release(): void } | { readonly isHeld: false; readonly holder: string };

export function thisMachine(): LockingMachine {
  // Containers have the kernel in common, but usually not the network.
  const boot = orNothing(() => readFileSync('/proc/sys/kernel/random/boot_id') + readlinkSync('/proc/self/ns/net'));
  return { name: hostname(), boot: boot ?? '' };
}

/**
 * Takes the lock unless another machine has it. The system releases it when the process ends.
 * @param mayTakeOver false leaves the lock to the machine that had it last, even if that has released it
 * @throws {StorageError}
 */
export function lockForMachine(path: string, machine: LockingMachine, mayTakeOver = true): MachineLock {
  let db: DatabaseSync | undefined;
  try {
    makeFolder(dirname(path), PRIVATE_FOLDER);
    if (!existsSync(path)) createPrivateFile(path);
    db = new DatabaseSync(path, { timeout: WRITE_MS });
    requireReadLocks(db, path);
    db.exec(`PRAGMA busy_timeout = ${READ_MS}; ${SETTINGS}`);
    let holder = hold(db);
    if (holder && isSame(holder, machine)) {
      if (holder.name !== machine.name || holder.boot !== machine.boot) holder = rename(db, machine, 0);
    } else if (holder && mayTakeOver) holder = rename(db, machine, WRITE_MS);
    holder ??= writeFirstName(db, path, machine);
    if (isSame(holder, machine)) return { isHeld: true, release: () => closeQuietly(db) };
    db.close();
    return { isHeld: false, holder: holder.name };
  } catch (error) {
    closeQuietly(db);
    throw lockError(path, error);
  }
}

/**
 * For a disk whose locks do not keep other machines out. The file names the first machine that came, and never another.
 * @throws {StorageError}
 */
export function claimForMachine(path: string, machine: LockingMachine): MachineLock {
  try {
    if (!statSync(path, { throwIfNoEntry: false })?.size) createLockFile(path, machine);
    const holder = withoutLocks(path, hold)!;
    return isSame(holder, machine) ? { isHeld: true, release: () => {} } : { isHeld: false, holder: holder.name };
  } catch (error) {
    throw lockError(path, error);
  }
}

/** The server decides which of several new files gets the name. */
function createLockFile(path: string, machine: LockingMachine): void {
  const part = ownPartOf(path);
  makeFolder(dirname(path), PRIVATE_FOLDER);
  try {
    createPrivateFile(part);
    withoutLocks(part, (db) => rename(db, machine, 0));
    // An attempt to lock it has left an empty file.
    if (statSync(path, { throwIfNoEntry: false })?.size === 0) removeFile(path);
    renameIfFree(part, path, undefined);
  } finally {
    removeFile(part);
  }
}

function withoutLocks<Result>(path: string, use: (db: DatabaseSync) => Result): Result {
  const db = new DatabaseSync(`${pathToFileURL(path)}?nolock=1`);
  try {
    db.exec(SETTINGS);
    return use(db);
  } finally {
    db.close();
  }
}

/** A disk that refuses locks looks like a busy file, but waiting does not help. @throws {StorageError} */
function requireReadLocks(db: DatabaseSync, path: string): void {
  try {
    db.exec('PRAGMA schema_version');
  } catch {
    // Any other error recurs at the next statement.
    requireLocks(path, 'the lock');
  }
}

function isSame(one: LockingMachine, other: LockingMachine): boolean {
  return one.name === other.name || (one.boot !== '' && one.boot === other.boot);
}

/** @returns the machine that was first @throws {StorageError} */
function writeFirstName(db: DatabaseSync, path: string, machine: LockingMachine): LockingMachine {
  for (let tries = 1; tries <= FIRST_NAME_TRIES; tries++) {
    const holder = rename(db, machine, WRITE_MS);
    if (holder) return holder;
    if (tries === 1) requireLocks(path, 'the lock');
  }
  throw new StorageError('IN_USE', path, `another program keeps ${path} locked; stop that program`);
}

/** Returns the machine that the file names, and keeps others from changing that. */
function hold(db: DatabaseSync): LockingMachine | undefined {
  db.exec(`PRAGMA busy_timeout = ${READ_MS}; BEGIN`);
  const isNew = db.prepare('SELECT 1 FROM sqlite_schema').get() === undefined;
  return isNew ? undefined : (db.prepare('SELECT name, boot FROM HOLDER').get() as LockingMachine | undefined);
}

/** Names a machine in the file, unless somebody holds the lock. @returns as `hold` */
function rename(db: DatabaseSync, { name, boot }: LockingMachine, timeoutMs: number): LockingMachine | undefined {
  if (db.isTransaction) db.exec('ROLLBACK');
  try {
    db.exec(`PRAGMA busy_timeout = ${timeoutMs}; BEGIN EXCLUSIVE`);
  } catch (error) {
    if (lockError('', error).code !== 'IN_USE') throw error;
    return hold(db);
  }
  db.exec('CREATE TABLE IF NOT EXISTS HOLDER (name TEXT NOT NULL, boot TEXT NOT NULL); PRAGMA user_version = 1');
  db.prepare('INSERT OR REPLACE INTO HOLDER (rowid, name, boot) VALUES (1, ?, ?)').run(name, boot);
  db.exec('COMMIT');
  return hold(db);
}
