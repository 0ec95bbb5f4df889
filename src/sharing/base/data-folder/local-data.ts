// SQLite cannot work in a home folder that refuses its locks, as an SMB share does by default. The databases of such a
// user live on a disk of the machine. Options, keys and version numbers stay in the home folder.
//
// systemd deletes each file there that was not used for 30 days, unless it has the sticky bit (see
// TEMPORARY_DIRECTORIES.md in its documentation). Unlike a lock, that bit also protects the files of a stopped peer.
// Empty folders may still disappear.

import { hash } from 'node:crypto';
import { chmodSync, lstatSync, readdirSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { orNothing } from '../../../peer/disk/system-errors.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { Scope } from '../../../runtime/scope.ts';

/** The one place where every user may write, and that outlasts a restart. */
const LASTING_TEMPORARY = '/var/tmp';
const NAME_DIGITS = 16;
const RIGHTS_OF_OTHERS = 0o077;
const STICKY = 0o1000;
/** Most files appear while a peer starts, so the pause between two searches begins short, and doubles. */
const FIRST_PAUSE_MS = 1_000;
const LONGEST_PAUSE_MS = 3_600_000;

/** The folder on this machine that stands in for a data folder. */
export class LocalData {
  readonly path: string;
  #isProtected = false;

  /** @param machine its name, because machines without disks may share the parent too */
  constructor(data: string, machine: string, parent = LASTING_TEMPORARY) {
    const name = hash('sha1', `${data}\0${machine}`).slice(0, NAME_DIGITS);
    this.path = join(folderOfUser(parent), name);
  }

  /** A folder that another user has put there does not count. */
  get exists(): boolean {
    return isPrivate(dirname(this.path)) && isPrivate(this.path);
  }

  /** @returns false if this user cannot have a private folder there */
  create(): boolean {
    const parent = dirname(this.path);
    orNothing(() => makeFolder(parent, PRIVATE_FOLDER));
    if (isPrivate(parent)) orNothing(() => makeFolder(this.path, PRIVATE_FOLDER));
    return this.exists;
  }

  /** Keeps systemd from deleting the present files, and those that appear until this process ends. */
  protect(scope: Scope = Scope.root()): void {
    if (this.#isProtected) return;
    this.#isProtected = true;
    this.#markRepeatedly(scope, FIRST_PAUSE_MS);
    process.once('exit', () => this.#mark());
  }

  #markRepeatedly(scope: Scope, pauseMs: number): void {
    this.#mark();
    const nextPauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
    scope.after(pauseMs, () => this.#markRepeatedly(scope, nextPauseMs)).unref();
  }

  #mark(): void {
    if (this.exists) makeSticky(this.path);
  }
}

/** Call this before a new file is hashed. If it got the sticky bit later, it would seem to have changed. */
export function protectIfLocal(file: string): void {
  if (file.startsWith(folderOfUser(LASTING_TEMPORARY) + sep)) makeSticky(file);
}

/** It follows no link. It opens no file either, because closing one would release the locks of SQLite. */
function makeSticky(path: string): void {
  // Other processes delete their files at any time.
  orNothing(() => {
    const stats = lstatSync(path);
    if (stats.isDirectory()) {
      for (const name of readdirSync(path)) makeSticky(join(path, name));
    } else if (stats.isFile() && (stats.mode & STICKY) === 0) {
      chmodSync(path, stats.mode | STICKY);
    }
  });
}

function folderOfUser(parent: string): string {
  return join(parent, `swarmkeeper-peer-${process.geteuid?.()}`);
}

function isPrivate(folder: string): boolean {
  const stats = orNothing(() => lstatSync(folder));
  return stats?.isDirectory() === true && stats.uid === process.geteuid?.() && (stats.mode & RIGHTS_OF_OTHERS) === 0;
}
