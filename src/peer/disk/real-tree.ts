import {
  type BigIntStats,
  chmodSync,
  closeSync,
  constants,
  fstatSync,
  linkSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  readlinkSync,
} from 'node:fs';
import { fileTime } from '../../runtime/files/file-time.ts';
import { syncFile, syncFolder } from '../../runtime/files/sync-to-disk.ts';
import { HAS_MODES } from './disk-attributes.ts';
import { SAFE_FLAGS } from './new-file.ts';
import type { RenameCall } from './rename-file.ts';
import { parentOf } from './slashed-paths.ts';
import { codeOf } from './system-errors.ts';

// Files, folders and links on the disk, as an update sees them. No function here follows a link.

/** What only Linux offers (disk/linux-file-calls.ts). */
export interface SwitchCalls {
  /** Swaps two entries in one step. Returns false if the file system cannot. */
  readonly exchange?: ((one: string, other: string) => boolean) | undefined;
  readonly renameNoReplace?: RenameCall | undefined;
  readonly syncFileSystem?: ((fd: number, folder: string) => boolean) | undefined;
  /**
   * Returns whether any program of any user has a file open for writing; undefined if the system cannot tell.
   * @param fd open only for reading. Close it immediately, because writers wait for that
   */
  readonly hasWriters?: ((fd: number, path: string) => boolean | undefined) | undefined;
}

/** What is left out stays as it is. */
export interface WantedAttributes {
  readonly mode?: number | undefined;
  /** Microseconds since 1970. */
  readonly mtimeUs?: number | undefined;
}

export const FOLDER_MARK = 'folder';
export const OWNER_BITS = 0o700;

/** From this many entries on, one call syncs the whole file system. */
const SYNC_ALL_FROM = 16;
const NS_PER_US = 1_000n;
/** Errors of disks that store no modes or times, and for entries of other users. */
const REFUSALS: ReadonlySet<string> = new Set(['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EINVAL']);
/** With these errors, disks and systems say that they have no such links, or none for this user or this file. */
const NO_LINKS: ReadonlySet<string> = new Set(['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EMLINK', 'EISDIR']);

export function lstat(path: string | Buffer): BigIntStats | undefined {
  try {
    return lstatSync(path, { bigint: true, throwIfNoEntry: false });
  } catch (error) {
    if (['ENOTDIR', 'ELOOP'].includes(codeOf(error))) return undefined;
    throw error;
  }
}

export function isSameEntry(one: BigIntStats | undefined, other: BigIntStats | undefined): boolean {
  return one !== undefined && one.ino === other?.ino && one.dev === other.dev;
}

/** Returns what a write changes about an entry, but a new name or a second one does not. */
export function markOf(path: string | Buffer, stats: BigIntStats): string {
  if (stats.isFile()) return `${stats.size} ${stats.mtimeNs / NS_PER_US}`;
  if (stats.isSymbolicLink()) return linkMark(readlinkSync(path));
  return stats.isDirectory() ? FOLDER_MARK : 'special';
}

export function linkMark(target: string): string {
  return `-> ${target}`;
}

export function attributesOf({ mode, mtimeNs }: BigIntStats): { mode: number; mtimeUs: number } {
  return { mode: Number(mode) & 0o7777, mtimeUs: Number(mtimeNs / NS_PER_US) };
}

/** @param path must not be a link if there is a mode @returns false if the disk refuses */
export function setAttributes(path: string | Buffer, { mode, mtimeUs }: WantedAttributes): boolean {
  try {
    if (mtimeUs !== undefined) lutimesSync(path, lstatSync(path).atime, fileTime(mtimeUs));
    if (mode !== undefined && HAS_MODES && attributesOf(lstatSync(path, { bigint: true })).mode !== mode)
      chmodSync(path, mode);
    return true;
  } catch (error) {
    if (REFUSALS.has(codeOf(error))) return false;
    throw error;
  }
}

/** Lets this user change the entries of a read-only folder. @returns whether its mode has changed */
export function unlock(path: string | Buffer, stats: BigIntStats): boolean {
  const { mode } = attributesOf(stats);
  return (mode & OWNER_BITS) !== OWNER_BITS && setAttributes(path, { mode: mode | OWNER_BITS });
}

/** Unlocks a folder for a moment. */
export function whileWritable<Result>(folder: string | Buffer, act: () => Result): Result {
  const stats = lstat(folder);
  const wasLocked = stats?.isDirectory() && unlock(folder, stats);
  try {
    return act();
  } finally {
    if (stats && wasLocked) setAttributes(folder, { mode: attributesOf(stats).mode });
  }
}

/** The same for a folder of a tree. The download folder is the user's, and stays as it is. */
export function whileUnlocked<Result>(tree: RealTree, folder: string, act: () => Result): Result {
  return folder === '' ? act() : whileWritable(tree.at(folder), act);
}

/** @param link creates a hard or a symbolic link @returns false if the disk does not allow that */
export function unlessUnsupported(link: () => void): boolean {
  try {
    link();
    return true;
  } catch (error) {
    if (NO_LINKS.has(codeOf(error))) return false;
    throw error;
  }
}

/** Gives a file or link a second name. @returns false if the disk does not allow that */
export function tryLink(from: string, to: string): boolean {
  // macOS would give the name to the target of a link.
  if (process.platform !== 'linux' && lstat(from)?.isSymbolicLink()) return false;
  return unlessUnsupported(() => linkSync(from, to));
}

/** Makes files and folders durable. Links and missing entries are passed over. */
export function syncEntries(paths: readonly (string | Buffer)[], { syncFileSystem }: SwitchCalls): void {
  const synced = new Set<bigint>();
  for (const path of paths as readonly string[]) {
    const stats = lstat(path);
    if (!stats || synced.has(stats.dev) || !(stats.isDirectory() || stats.isFile())) continue;
    if (paths.length >= SYNC_ALL_FROM && syncFileSystem && withOpen(path, (fd) => syncFileSystem(fd, path)))
      synced.add(stats.dev);
    else if (stats.isDirectory()) syncFolder(path);
    else withOpen(path, (fd) => syncFile(fd, path));
  }
}

/** Opens a regular file or a folder for reading, without following a link or waiting for a pipe. */
export function withOpen<Result>(path: string | Buffer, act: (fd: number, stats: () => BigIntStats) => Result): Result {
  const fd = openSync(path, constants.O_RDONLY | SAFE_FLAGS);
  try {
    return act(fd, () => fstatSync(fd, { bigint: true }));
  } finally {
    closeSync(fd);
  }
}

/** The entries below one folder. A path that leads through a link does not exist. */
export class RealTree {
  readonly #top: string;
  readonly #root: string;
  /** Whether each path that was inspected is a real folder. */
  readonly #folders = new Map<string, boolean>();

  /** @param top where the folder with the path `root` is; by default the download folder, whose path is '' */
  constructor(top: string, root = '') {
    this.#top = top;
    this.#root = root;
  }

  /** Returns where a path is on the disk. */
  at(path: string): string {
    return this.#root === '' && path !== '' ? `${this.#top}/${path}` : this.#top + path.slice(this.#root.length);
  }

  contains(path: string): boolean {
    return this.#root === '' || path === this.#root || path.startsWith(`${this.#root}/`);
  }

  lstat(path: string): BigIntStats | undefined {
    return path === this.#root || this.isFolder(parentOf(path)) ? lstat(this.at(path)) : undefined;
  }

  isFolder(path: string): boolean {
    let isFolder = this.#folders.get(path);
    if (isFolder === undefined) {
      // The download folder may be a link, since the user chose it.
      isFolder = path === '' || (this.lstat(path)?.isDirectory() ?? false);
      this.#folders.set(path, isFolder);
    }
    return isFolder;
  }

  /** Creates a folder and its parents. @param makeRoom moves away what has the name of one of them */
  makeFolder(path: string, mode?: number, makeRoom?: (path: string) => void): void {
    if (this.isFolder(path)) return;
    if (path !== this.#root) this.makeFolder(parentOf(path), undefined, makeRoom);
    const there = lstat(this.at(path));
    if (!there?.isDirectory()) {
      if (there) makeRoom?.(path);
      mkdirSync(this.at(path), { mode: mode ?? 0o777 });
    }
    this.#folders.set(path, true);
  }

  /** Call this after a folder was moved or removed, or when time has passed. */
  forget(): void {
    this.#folders.clear();
  }
}
