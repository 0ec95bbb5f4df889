// Machines that share a home folder must not share a database. A new host name alone proves nothing, because machines
// get renamed and users move to new ones. So the data folder follows the user until two machines use it at the same
// time. From then on it stays with the first, and each other machine has a folder in `by-machine/`.

import { hash } from 'node:crypto';
import { existsSync, statfsSync, statSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../runtime/files/private-files.ts';
import { type LockingMachine, lockForMachine, type MachineLock, thisMachine } from '../disk/machine-lock.ts';
import { NETWORK_DISKS } from '../paths/following/network-disks.ts';

const LOCK_FILE = 'machine.db';
const MACHINES_FOLDER = 'by-machine';
const TURNS_FOLDER = 'get/turns';

/** The default data folder of a user, as one machine sees it. */
export class SharedHome {
  readonly data: string;
  readonly #machine: LockingMachine;
  readonly #ownFolder: string;
  #lock: MachineLock | undefined;

  constructor(data: string, machine: LockingMachine = thisMachine()) {
    this.data = data;
    this.#machine = machine;
    this.#ownFolder = join(data, MACHINES_FOLDER, encodeURIComponent(machine.name));
  }

  /** Returns the folder with the databases of this machine, and creates nothing. @throws {StorageError} */
  find(): string {
    if (existsSync(this.#ownFolder)) return this.#ownFolder;
    return !existsSync(join(this.data, LOCK_FILE)) || this.#takeData() ? this.data : this.#ownFolder;
  }

  /**
   * Keeps other machines out of the folder that `find` returns from now on. Call it before a peer starts.
   * @returns a message for the user if this machine has just got a folder of its own
   * @throws {StorageError}; the system's error
   */
  reserve(): string | undefined {
    if (existsSync(this.#ownFolder) || this.#takeData()) return undefined;
    makeFolder(this.#ownFolder, PRIVATE_FOLDER);
    const holder = this.#lock?.isHeld === false ? this.#lock.holder : 'another machine';
    return `${holder} has the same home folder, so this machine keeps its own list of contents, in ${this.#ownFolder}`;
  }

  /**
   * Keeps other machines from making the same download, if they have the same folder.
   * @param folder without links, like `home`. It need not exist
   * @param wanted what the user has asked for
   * @returns undefined if no lock is needed
   * @throws {StorageError}
   */
  lockDownload(folder: string, wanted: string, home: string): MachineLock | undefined {
    if (!mayBeShared(folder, home)) return undefined;
    return this.#tryLock(join(TURNS_FOLDER, hash('sha1', `${folder}\0${wanted}`)), true);
  }

  close(): void {
    if (this.#lock?.isHeld) this.#lock.release();
    this.#lock = undefined;
  }

  get #isDivided(): boolean {
    return existsSync(join(this.data, MACHINES_FOLDER));
  }

  /** Returns whether this machine has the data folder itself. */
  #takeData(): boolean {
    if (!this.#lock?.isHeld) this.#lock = this.#tryLock(LOCK_FILE, !this.#isDivided);
    return this.#lock?.isHeld ?? true;
  }

  #tryLock(file: string, mayTakeOver: boolean): MachineLock | undefined {
    try {
      return lockForMachine(join(this.data, file), this.#machine, mayTakeOver);
    } catch (error) {
      if (this.#isDivided) throw error;
      // A machine that is alone needs no lock, and `share` works even if the home folder is full or read-only.
      return undefined;
    }
  }
}

function mayBeShared(folder: string, home: string): boolean {
  let existing = folder;
  while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing);
  if (!existsSync(existing) || !existsSync(home)) return false;
  if (NETWORK_DISKS.includes(statfsSync(existing).type)) return true;
  return (folder + sep).startsWith(home + sep) && statSync(existing).dev === statSync(home).dev;
}
