// SQLite cannot work in a home folder that refuses its locks, as an SMB share does by default. The databases of such a
// user live on a disk of the machine. Keys and version numbers stay in the home folder.

import { hash } from 'node:crypto';
import { lstatSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../runtime/files/private-files.ts';

import { orNothing } from '../disk/system-errors.ts';

/** The one place where every user may write, and that outlasts a restart. */
const LASTING_TEMPORARY = '/var/tmp';
const NAME_DIGITS = 16;
const RIGHTS_OF_OTHERS = 0o077;

/** The folder on this machine that stands in for a data folder. */
export class LocalData {
  readonly path: string;

  /** @param machine its name, because machines without disks may share the parent too */
  constructor(data: string, machine: string, parent = LASTING_TEMPORARY) {
    const name = hash('sha1', `${data}\0${machine}`).slice(0, NAME_DIGITS);
    this.path = join(parent, `swarmkeeper-peer-${process.geteuid?.()}`, name);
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
}

function isPrivate(folder: string): boolean {
  const stats = orNothing(() => lstatSync(folder));
  return stats?.isDirectory() === true && stats.uid === process.geteuid?.() && (stats.mode & RIGHTS_OF_OTHERS) === 0;
}
