// Machines that share a home folder must not share a database. A new host name alone proves nothing, because machines
// get renamed and users move to new ones. So the data folder follows the user until two machines use it at the same
// time. From then on it stays with the first, and each other machine has a folder in `by-machine/`.
//
// Only locks can show that two machines run at the same time. If the disk has none that work, the first machine keeps
// the data folder from the start.

import { hash } from 'node:crypto';
import { existsSync, readdirSync, statfsSync, statSync } from 'node:fs';
import { basename, dirname, join, sep } from 'node:path';
import { PEER_FILE } from '../../../peer/base/peer-file.ts';
import {
  claimForMachine,
  type LockingMachine,
  lockForMachine,
  type MachineLock,
  thisMachine,
} from '../../../peer/disk/machine-lock.ts';
import { orNothing } from '../../../peer/disk/system-errors.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { refusesLocks } from '../../../runtime/files/refused-locks.ts';
import { StorageError } from '../../../runtime/files/sqlite-file.ts';
import { NETWORK_DISKS } from '../network-disks.ts';
import { LocalData } from './local-data.ts';
import { moveOptionFiles, optionFilesIn } from './migrations/option-files.ts';

const LOCK_FILE = 'machine.db';
const MACHINES_FOLDER = 'by-machine';
const TURNS_FOLDER = 'get/turns';

/** The default data folder of a user, as one machine sees it. */
export class SharedHome {
  readonly data: string;
  readonly #machine: LockingMachine;
  readonly #ownFolder: string;
  readonly #local: LocalData;
  readonly #hasLocalLocks: boolean;
  #lock: MachineLock | undefined;

  /** @param hasLocalLocks see ../../../peer/disk/local-locks.ts */
  constructor(data: string, machine: LockingMachine = thisMachine(), { hasLocalLocks = false } = {}) {
    this.data = data;
    this.#machine = machine;
    this.#ownFolder = join(data, MACHINES_FOLDER, encodeURIComponent(machine.name));
    this.#local = new LocalData(data, machine.name);
    this.#hasLocalLocks = hasLocalLocks;
  }

  /** Returns the folder with the databases of this machine, and creates nothing. @throws {StorageError} */
  find(): string {
    return this.#local.exists ? this.#local.path : this.#inHome;
  }

  /** Returns the folder with the options and settings of this machine. @throws {StorageError} */
  findOptions(): string {
    const local = join(this.#local.path, 'peer');
    const isUnmoved = this.#local.exists && optionFilesIn(local).length > 0;
    return isUnmoved ? local : join(this.#inHome, 'peer');
  }

  /** The name of this machine as that of a folder, unless it is the first one. Its downloads go into such a folder. */
  get subfolder(): string | undefined {
    return this.#isFirst ? undefined : basename(this.#ownFolder);
  }

  /**
   * Keeps other machines out of the folder that `find` returns from now on. Call it before a peer starts.
   * @returns a message for the user if this machine has just got a folder of its own
   * @throws {StorageError}; the system's error
   */
  reserve(): string | undefined {
    const isMoved = this.#moveIfRefused();
    const holder = this.#divide();
    if (this.#local.exists) this.#protectLocalData();
    if (!isMoved && holder === undefined) return undefined;
    const result = `this machine keeps its own list of contents, in ${this.find()}`;
    if (isMoved) return `your home folder refuses file locks, so ${result}`;
    const locks = this.#hasSharedLocks ? '' : ', whose locks do not reach other machines';
    return `${holder} has the same home folder${locks}, so ${result}`;
  }

  /**
   * Keeps other machines from making the same download, if they have the same folder.
   * @param folder without links, like `home`. It need not exist
   * @param wanted what the user has asked for
   * @returns undefined if no lock is needed
   * @throws {StorageError}
   */
  lockDownload(folder: string, wanted: string, home: string): MachineLock | undefined {
    if (!this.#hasSharedLocks || !mayBeShared(folder, home)) return undefined;
    return this.#tryLock(join(TURNS_FOLDER, hash('sha1', `${folder}\0${wanted}`)), true);
  }

  close(): void {
    if (this.#lock?.isHeld) this.#lock.release();
    this.#lock = undefined;
  }

  get #hasSharedLocks(): boolean {
    return !this.#hasLocalLocks && !this.#local.exists;
  }

  get #inHome(): string {
    return this.#isFirst ? this.data : this.#ownFolder;
  }

  get #isFirst(): boolean {
    if (existsSync(this.#ownFolder)) return false;
    const isNamed = orNothing(() => statSync(join(this.data, LOCK_FILE)).size);
    return !isNamed || this.#takeData();
  }

  /** @returns true if the databases of this machine have just got a local folder */
  #moveIfRefused(): boolean {
    if (this.#hasLocalLocks || this.#local.exists) return false;
    // `share` works even if the home folder is full or read-only.
    orNothing(() => makeFolder(this.data, PRIVATE_FOLDER));
    if (!refusesLocks(this.data)) return false;
    // A database proves that locks have worked here, so they will probably work again.
    const database = databaseIn(existsSync(this.#ownFolder) ? this.#ownFolder : this.data);
    if (database !== undefined) throw lockOutage(database);
    // Without a local folder, the first database fails, and names the remedy.
    return this.#local.create();
  }

  #protectLocalData(): void {
    // If the home folder is full or read-only, the options stay in use where they are.
    orNothing(() => moveOptionFiles(join(this.#local.path, 'peer'), join(this.#inHome, 'peer')));
    this.#local.protect();
  }

  /** @returns the machine that has the data folder, if this one has just got its own */
  #divide(): string | undefined {
    if (existsSync(this.#ownFolder) || this.#takeData()) return undefined;
    makeFolder(this.#ownFolder, PRIVATE_FOLDER);
    return this.#lock?.isHeld === false ? this.#lock.holder : 'another machine';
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
      const path = join(this.data, file);
      return this.#hasSharedLocks
        ? lockForMachine(path, this.#machine, mayTakeOver)
        : claimForMachine(path, this.#machine);
    } catch (error) {
      if (this.#isDivided) throw error;
      // A machine that is alone needs no lock, and `share` works even if the home folder is full or read-only.
      return undefined;
    }
  }
}

/** Returns a database of the background peer or of `get`. A start that got no lock leaves only an empty file. */
function databaseIn(folder: string): string | undefined {
  const downloads = orNothing(() => readdirSync(join(folder, 'get'))) ?? [];
  const peers = ['peer', ...downloads.map((name) => join('get', name))];
  const paths = peers.map((peer) => join(folder, peer, PEER_FILE));
  return paths.find((path) => orNothing(() => statSync(path).size));
}

function lockOutage(database: string): StorageError {
  const problem = `cannot open your list at ${database}: its disk refuses file locks`;
  const advice = 'try again when they work, or begin a new list on a local disk with --data';
  return new StorageError('UNWRITABLE', database, `${problem}; ${advice}`);
}

function mayBeShared(folder: string, home: string): boolean {
  let existing = folder;
  while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing);
  if (!existsSync(existing) || !existsSync(home)) return false;
  if (NETWORK_DISKS.includes(statfsSync(existing).type)) return true;
  return (folder + sep).startsWith(home + sep) && statSync(existing).dev === statSync(home).dev;
}
