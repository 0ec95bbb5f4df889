import {
  type BigIntStats,
  closeSync,
  constants,
  fchmodSync,
  lstatSync,
  openSync,
  readlinkSync,
  rmdirSync,
  unlinkSync,
} from 'node:fs';
import { basename, dirname, join, sep } from 'node:path';
import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { isStorable } from '../../../bittorrent/torrent-paths.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { identityOf, isNumber } from '../file-identity.ts';
import { LOCAL_PATHS } from '../local-paths.ts';
import { RealFolders } from '../real-folders.ts';
import { realPathOf } from './source-links.ts';
import type { Tree, TreeLink } from './tree.ts';
import type { FileSet } from './wanted-tree.ts';

/** A copy of a shared folder on this machine. */
export interface TreeRoot {
  /** The absolute path of the content's folder. */
  readonly top: string;
  readonly tree: Tree;
  /** With the paths that they have on this disk. */
  readonly files: FileTable;
  readonly unwanted?: FileSet | undefined;
  /** Whether this peer created `top`. */
  readonly isOwnFolder: boolean;
  /** See `FolderOwner`. */
  readonly isLent?: boolean | undefined;
  /**
   * When the download began, as a Unix time. In a folder of the user, only what was created later counts as this
   * peer's.
   */
  readonly sinceMs?: number | undefined;
}

/** What is at a path of the copy. */
export interface Found {
  /** Absolute. No link leads there. */
  readonly fullPath: string;
  /** Undefined if nothing is there. */
  readonly stats: BigIntStats | undefined;
}

/** A reason not to create something, in words for the user. */
export class Refusal extends CodedError<'REFUSED'> {
  override readonly name = 'Refusal';

  constructor(message: string, options?: ErrorOptions) {
    super('REFUSED', message, options);
  }
}

/**
 * Reaches the entries of a copy without passing any link, and tells this peer's from the user's. Paths are inside the
 * copy.
 */
export class CopyFolder {
  /** Absolute, without links before its last name. */
  readonly top: string;
  readonly #copy: TreeRoot;
  readonly #folders: RealFolders;
  /** Paths of the entries that were created through this object. */
  readonly #created = new Set<string>();
  /** Folders with entries that were added or removed through this object. */
  readonly changed = new Set<string>();
  /** Whether `#folders` may remember a folder as missing. */
  #wasMissing = false;

  constructor(copy: TreeRoot) {
    this.#copy = copy;
    // The download folder may be a link, since the user chose it.
    const outer = realPathOf(dirname(copy.top)) ?? dirname(copy.top);
    this.top = join(outer, basename(copy.top));
    this.#folders = new RealFolders(outer);
  }

  get allowsHidden(): boolean {
    return this.#copy.isOwnFolder || this.#copy.isLent === true;
  }

  /** @throws {Refusal} if its name is invalid here, or its folder is not a real one; the system's error */
  find(path: readonly string[]): Found {
    if (!path.every((name) => isStorable(name, LOCAL_PATHS))) throw new Refusal('this system does not allow its name');
    const fullPath = [this.top, ...path].join(sep);
    if (!this.#hasFolderOf(path, fullPath)) {
      this.#wasMissing = true;
      throw new Refusal('its folder is missing, or is a link');
    }
    return { fullPath, stats: lstatSync(fullPath, { bigint: true, throwIfNoEntry: false }) };
  }

  /** Returns whether this peer created something that the tree has too. */
  isOurs({ fullPath, stats }: Found): boolean {
    const { isOwnFolder, isLent, sinceMs } = this.#copy;
    if (isOwnFolder || (isLent && fullPath !== this.top) || this.#created.has(fullPath)) return true;
    const hasBirthTime = stats !== undefined && !isNumber(identityOf(stats).identity);
    return fullPath !== this.top && hasBirthTime && sinceMs !== undefined && stats.birthtimeMs >= sinceMs;
  }

  created(fullPath: string): void {
    this.#created.add(fullPath);
    this.changed.add(dirname(fullPath));
    // Otherwise each new entry would cost a check of all folders above it.
    if (this.#wasMissing) this.#folders.forget();
    this.#wasMissing = false;
  }

  /** Removes a link if it is this peer's and still has its target. @throws as `find` */
  removeLink(link: TreeLink): void {
    const fullPath = this.ownLink(link);
    if (fullPath === undefined) return;
    unlinkSync(fullPath);
    this.changed.add(dirname(fullPath));
  }

  /** Returns the full path of a link if `removeLink` would remove it. @throws as `find` */
  ownLink({ path, target }: TreeLink): string | undefined {
    const found = this.find(path);
    return targetOf(found) === target && this.isOurs(found) ? found.fullPath : undefined;
  }

  /** Removes a folder if it is this peer's. @throws as `find`, also if it is not empty */
  removeFolder(path: readonly string[]): void {
    const found = this.find(path);
    if (!found.stats?.isDirectory() || !this.isOurs(found)) return;
    rmdirSync(found.fullPath);
    this.changed.delete(found.fullPath);
    this.changed.add(dirname(found.fullPath));
    this.#folders.forget();
  }

  #hasFolderOf(path: readonly string[], fullPath: string): boolean {
    try {
      return this.#folders.has({ path: [basename(this.top), ...path], folder: dirname(fullPath) });
    } catch (error) {
      if ((error as Error).name === 'FileError') return false;
      throw error;
    }
  }
}

/** Returns the target of a link, with slashes; undefined for anything else. */
export function targetOf({ fullPath, stats }: Found): string | undefined {
  return stats?.isSymbolicLink() ? readlinkSync(fullPath).replaceAll(sep, '/') : undefined;
}

/** Sets the permissions of a folder, and never those behind a link. Keeps a setgid bit that it has from its parent. */
export function setFolderMode(fullPath: string, stats: BigIntStats, mode: number): void {
  const fd = openSync(fullPath, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW);
  try {
    fchmodSync(fd, (Number(stats.mode) & 0o7000) | mode);
  } finally {
    closeSync(fd);
  }
}
