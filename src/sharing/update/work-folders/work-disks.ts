import {
  accessSync,
  constants,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { leadsElsewhere } from '../../../peer/disk/disk-errors.ts';
import { FileError } from '../../../peer/disk/file-layer.ts';
import { isMountPoint, mountTable } from '../../../peer/disk/mount-points.ts';
import { hiddenName, type Place, pathOfPlace, workFoldersOf } from '../../../peer/disk/place.ts';
import {
  attributesOf,
  lstat,
  OWNER_BITS,
  RealTree,
  setAttributes,
  whileUnlocked,
  whileWritable,
} from '../../../peer/disk/real-tree.ts';
import { parentOf } from '../../../peer/disk/slashed-paths.ts';
import { codeOf, orNothing } from '../../../peer/disk/system-errors.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { renamePatientlySync } from '../../../runtime/files/rename-patiently.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';

/** In the main work folder: the paths of the folders that are other disks, and have a work folder of their own. */
const DISKS = 'disks.json';
/** There too: the mode and the path of the folder in which `create` was at work last. */
const CREATING = 'creating';

/**
 * Returns the main work folder of a place. It lies beside the live folder if files can be renamed from there, and else
 * inside.
 */
export function mainWorkFolder(place: Place): string {
  const { beside, inside } = workFoldersOf(place);
  const top = pathOfPlace(place);
  if (lstat(beside) || !lstat(top)?.isDirectory()) return beside;
  return lstat(inside) || isMountPoint(realpathSync(top)) || !isWritable(place.folder) ? inside : beside;
}

/** Refuses a place that no update could change. @throws {FileError} */
export function requireRenamable(place: Place): void {
  const path = pathOfPlace(place);
  const top = lstat(path);
  if (top?.isSymbolicLink()) throw leadsElsewhere(path);
  if (!top || top.isDirectory()) return;
  if (isMountPoint(realpathSync(path))) throw mountedError(path);
  if (isWritable(place.folder)) return;
  const message = `${path} cannot be replaced, because this user may not write to ${place.folder}; choose another folder`;
  throw new FileError('UNWRITABLE', path, message);
}

/**
 * Creates a hidden folder if it is missing. What it holds moves files, so nobody else may have written there.
 * @throws {FileError}
 */
export function openOwnFolder(folder: string, mode: number): void {
  const there = lstat(folder);
  if (!there) return void mkdirSync(folder, { mode });
  const user = BigInt(process.geteuid?.() ?? there.uid);
  // Some disks give all files to the user who mounted them.
  if (there.isDirectory() && [user, lstat(realpathSync(dirname(folder)))!.uid].includes(there.uid)) return;
  throw Object.assign(new Error(`${folder} is not a folder of this user; move it away`), { code: 'BAD_WORK_FOLDER' });
}

/** The work folders of one place. Files can only be renamed within a mount, so each disk in the live folder has one. */
export class WorkDisks {
  /** Also holds the lock and the journal. */
  readonly main: string;
  readonly #place: Place;
  /** The folder on whose disk `main` is. */
  readonly #home: string;
  readonly #live: RealTree;
  /** The work folder for the entries of each folder. */
  readonly #byFolder = new Map<string, string>();
  #mounts: { readonly table: ReadonlySet<string> | undefined; readonly real: string } | undefined;
  /** What this process has written to CREATING. */
  #creating: string | undefined;
  /** The folder in which a failing disk has kept the temporary name of `create`. That name blocks the next attempt. */
  #stranded: string | undefined;

  /** Creates the main one if it is missing. @throws BAD_WORK_FOLDER */
  constructor(place: Place) {
    this.#place = place;
    this.#live = new RealTree(place.folder);
    this.main = mainWorkFolder(place);
    this.#home = this.main === workFoldersOf(place).inside ? place.savedAs : '';
    this.#open(this.#home, this.main);
  }

  /** Those that exist, the main one last. */
  get all(): string[] {
    const others = this.#listed().filter((disk) => this.#live.lstat(this.#pathOn(disk))?.isDirectory());
    return [...others.map((disk) => this.#live.at(this.#pathOn(disk))), this.main];
  }

  /** Returns the work folder from which an entry can be renamed to this path. It has a folder `staged`. */
  folderFor(path: string): string {
    const folder = parentOf(path);
    let work = this.#byFolder.get(folder);
    if (work !== undefined) return work;
    const isHome = folder === this.#home || folder === '';
    if (!isHome && !(this.#live.isFolder(folder) && this.#isMounted(folder))) work = this.folderFor(folder);
    else {
      work = isHome ? this.main : this.#openOn(folder);
      if (!lstat(join(work, 'staged'))) mkdirSync(join(work, 'staged'));
    }
    this.#byFolder.set(folder, work);
    return work;
  }

  /** Returns where the entry with this staged name waits for its path. */
  stagedPath(path: string, name: string): string {
    return join(this.folderFor(path), 'staged', name);
  }

  /**
   * Creates a staged entry. It is born in the folder where it will be, or else in the nearest one, and moves away
   * immediately. So it inherits the group and the access list that it would get in a first download.
   * @param make creates an empty file or a link
   */
  create(path: string, name: string, make: (at: string) => void): void {
    this.#removeStranded();
    const live = new RealTree(this.#place.folder);
    const staged = this.stagedPath(path, name);
    let folder = parentOf(path);
    while (!live.isFolder(folder)) folder = parentOf(folder);
    const note = `${attributesOf(lstatSync(live.at(folder), { bigint: true })).mode} ${folder}`;
    if (note !== this.#creating) writeFileSync(join(this.main, CREATING), note);
    this.#creating = note;
    const born = join(live.at(folder), hiddenName(this.#place, 'new'));
    whileUnlocked(live, folder, () => {
      try {
        make(born);
        renamePatientlySync(born, staged);
      } catch (error) {
        this.#stranded = folder;
        this.#removeStranded();
        throw error;
      }
    });
  }

  /** Undoes what a process has left in the live folder if it died in `create`. */
  tidy(): void {
    this.#removeStranded();
    const note = join(this.main, CREATING);
    if (!lstat(note)) return;
    const [, digits, folder] = (this.#creating === undefined && /^(\d+) (.*)$/s.exec(readFileSync(note, 'utf8'))) || [];
    if (folder !== undefined && this.#live.isFolder(folder)) {
      const at = this.#live.at(folder);
      const mode = Number(digits);
      removeFile(join(at, hiddenName(this.#place, 'new')));
      if (folder !== '' && attributesOf(lstat(at)!).mode === (mode | OWNER_BITS)) setAttributes(at, { mode });
    }
    // The note is not synced, because that would cost a sync for each folder. So a power cut may have falsified it.
    if (this.#creating === undefined) this.#removeLeftovers();
    removeFile(note);
    this.#creating = undefined;
  }

  #removeStranded(): void {
    const folder = this.#stranded;
    if (folder === undefined) return;
    const live = new RealTree(this.#place.folder);
    const path = join(live.at(folder), hiddenName(this.#place, 'new'));
    if (live.isFolder(folder)) whileUnlocked(live, folder, () => removeFile(path));
    this.#stranded = undefined;
  }

  /** Removes the temporary name of `create` from the download folder, and from each folder of the live tree. */
  #removeLeftovers(): void {
    const name = hiddenName(this.#place, 'new');
    const folders = [''];
    for (const folder of folders) {
      const at = this.#live.at(folder);
      // A folder that cannot be listed must not prevent the update.
      for (const entry of orNothing(() => readdirSync(at, { withFileTypes: true })) ?? []) {
        const isInside = folder !== '' || entry.name === this.#place.savedAs;
        if (entry.isDirectory() && isInside) folders.push(posix.join(folder, entry.name));
        else if (entry.name === name && !entry.isDirectory()) removeFile(join(at, name));
      }
    }
  }

  /**
   * Refuses a switch that would fail halfway.
   * @param replaced the paths that it gives to other entries
   * @param folders those in which it creates or removes something
   * @throws {FileError}; the system's error
   */
  requireChangeable(replaced: readonly string[], folders: Iterable<string>): void {
    const { table, real } = this.#readMounts();
    const inside = [...(table ?? [])].filter((mount) => mount.startsWith(`${join(real, this.#place.savedAs)}/`));
    for (const path of replaced) {
      const at = `${join(real, path)}/`;
      const isBusy = path === this.#home || inside.some((mount) => `${mount}/`.startsWith(at));
      if (isBusy) throw mountedError(this.#live.at(path));
    }
    for (const folder of folders) {
      try {
        if (this.#live.isFolder(folder)) accessSync(this.#live.at(folder), constants.W_OK | constants.X_OK);
      } catch (error) {
        const mayUnlock = folder !== '' && Number(this.#live.lstat(folder)?.uid) === process.geteuid?.();
        if (codeOf(error) !== 'EACCES' || !mayUnlock) throw error;
      }
    }
  }

  /** Deletes one of `all`, if it holds nothing but files with these names. */
  removeIfEmpty(work: string, leftOver: readonly string[]): void {
    // Its disk may be away.
    if (!lstat(work)) return;
    const names = readdirSync(work);
    const isSpare = (name: string) => leftOver.includes(name) || (name === DISKS && this.all.length === 1);
    if (!names.every(isSpare)) return;
    for (const name of names) removeFile(join(work, name));
    const isBeside = work === this.main && this.#home === '';
    if (!isBeside) whileWritable(dirname(work), () => rmdirSync(work));
    else if (isWritable(this.#place.folder)) rmdirSync(work);
  }

  /** Inspects the folders and mounts again from now on. */
  forget(): void {
    this.#live.forget();
    this.#byFolder.clear();
    this.#mounts = undefined;
  }

  #openOn(disk: string): string {
    const listed = this.#listed();
    if (!listed.includes(disk)) replaceFileSync(join(this.main, DISKS), JSON.stringify([...listed, disk]));
    const work = this.#live.at(this.#pathOn(disk));
    this.#open(disk, work);
    return work;
  }

  #open(folder: string, work: string): void {
    if (lstat(work)) openOwnFolder(work, PRIVATE_FOLDER);
    else whileUnlocked(this.#live, folder, () => openOwnFolder(work, PRIVATE_FOLDER));
  }

  #pathOn(disk: string): string {
    return `${disk}/${hiddenName(this.#place, 'disk')}`;
  }

  #listed(): string[] {
    const list = join(this.main, DISKS);
    return lstat(list) ? JSON.parse(readFileSync(list, 'utf8')) : [];
  }

  #isMounted(folder: string): boolean {
    const { table, real } = this.#readMounts();
    return isMountPoint(join(real, folder), () => table);
  }

  #readMounts() {
    this.#mounts ??= { table: mountTable(), real: realpathSync(this.#place.folder) };
    return this.#mounts;
  }
}

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

function mountedError(path: string): FileError {
  const message = `${path} cannot be replaced, because something is mounted there or the folder around it is read-only; mount the folder around it instead, or choose another`;
  return new FileError('UNWRITABLE', path, message);
}
