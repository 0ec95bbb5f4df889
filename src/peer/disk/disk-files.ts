import {
  type BigIntStats,
  closeSync,
  constants,
  existsSync,
  fstatSync,
  fsyncSync,
  lstatSync,
  openSync,
  readdirSync,
  readSync,
  rmdirSync,
  statSync,
  unlinkSync,
} from 'node:fs';
import { sep } from 'node:path';
import { renamePatientlySync } from '../../runtime/files/rename-patiently.ts';
import { syncFile, syncFolder } from '../../runtime/files/sync-to-disk.ts';
import { LazySet } from '../../runtime/lazy-collections.ts';
import { isDeletedName } from './deleted-names.ts';
import { applyAttributes, unlessRefused } from './disk-attributes.ts';
import { fileError, missing, requireFile, requireFolder } from './disk-errors.ts';
import { openFolder } from './download-folder.ts';
import { identityOf, stateOf } from './file-identity.ts';
import {
  type AttributeName,
  type FileAttributes,
  type FileCopies,
  FileError,
  type FileIdentity,
  type FileLayer,
  type FilePath,
  type FileState,
  type FollowedLinks,
  type NewFile,
  type WrittenFile,
} from './file-layer.ts';
import { hasOnlyFiles } from './has-only-files.ts';
import { openNew, type Preallocate, SAFE_FLAGS, setLength, writeNew } from './new-file.ts';
import { requireClosed } from './open-files.ts';
import { RealFolders } from './real-folders.ts';
import { type RenameCall, renameIfFree } from './rename-file.ts';
import { orNothing } from './system-errors.ts';
import { type WriteCalls, writeBytes } from './write-bytes.ts';

/** Files kept open at the same time. The least recently used one is closed first. */
export const MAX_OPEN_FILES = 128;

export interface DiskFilesOptions {
  /** The download folder. It may itself be a link, since the user chose it. */
  readonly folder: string;
  /** Opens files for reading only. */
  readonly readOnly?: boolean;
  /** Whether to create the folder if it does not exist. Default: unless it is read only. */
  readonly createsFolder?: boolean;
  /** For a content that the user shares through links. None of its files can be changed then. */
  readonly follows?: FollowedLinks | undefined;
  readonly copies?: FileCopies | undefined;
  /** Native system calls. Without them, slower ways are used. */
  readonly calls?: FileCalls;
  /** Throws if no file may be created now. */
  readonly beforeCreating?: () => void;
  /** `Clock.now` of the machine. Default: the system's. */
  readonly now?: () => number;
}

/** System calls that Node does not offer (linux-file-calls.ts). */
export interface FileCalls extends WriteCalls {
  /** Syncs the whole file system of a descriptor, which covers many files in one call. Returns false if it cannot. */
  readonly syncFileSystem?: (fd: number, folder: string) => boolean;
  readonly syncFileSystemInBackground?: (fd: number, folder: string) => Promise<boolean>;
  readonly preallocate?: Preallocate;
  readonly renameNoReplace?: RenameCall;
  /** Reads from an open file without waiting for the disk, or throws. Returns the number of bytes. */
  readonly read?: (fd: number, into: Uint8Array, offset: number) => number;
}

const PLAIN_FILE: NewFile = { mode: 0o666 };

/**
 * From this many files on, sync the whole file system in one call. This measured 20 times as fast for 1,000 files of
 * 100 KiB.
 */
export const SYNC_ALL_FROM = 16;

/**
 * Files of a real folder. It follows no link below that folder, unless told to, and opens only regular files. Otherwise
 * anyone who can place a link there could make this peer read or overwrite other files.
 */
export class DiskFiles implements FileLayer {
  /** Throws if a file must not be replaced now. It gets full paths. */
  beforeReplacing: ((path: string, successor: string) => void) | undefined;
  readonly #folder: string;
  /** The prefix of all paths in the folder. */
  readonly #inside: string;
  readonly #readOnly: boolean;
  readonly #hasLinks: boolean;
  readonly #copies: FileCopies | undefined;
  readonly #calls: FileCalls;
  readonly #folders: RealFolders;
  readonly #beforeCreating: (() => void) | undefined;
  /** Descriptors by path, least recently used first. */
  readonly #open = new Map<string, OpenFile>();
  /** Folders with new entries that a power cut could still lose. */
  readonly #changedFolders = new LazySet<string>();
  /** Files with a new mode or time, which a sync of their bytes does not cover. */
  readonly #changedAttributes = new LazySet<string>();
  /** The last path looked up, cached because several calls in a row usually use the same file. */
  #last: Located | undefined;

  /** @throws {FileError} if the folder cannot be created or is not a folder */
  constructor(options: DiskFilesOptions) {
    const { folder, readOnly = false, createsFolder = !readOnly, follows, calls = {} } = options;
    this.#beforeCreating = options.beforeCreating;
    this.#readOnly = readOnly;
    this.#hasLinks = follows !== undefined;
    this.#copies = options.copies;
    this.#calls = calls;
    this.#folder = openFolder(folder, createsFolder);
    this.#folders = new RealFolders(this.#folder, follows, options.now);
    this.#inside = this.#folder.endsWith(sep) ? this.#folder : this.#folder + sep;
  }

  /** The real path of the download folder. */
  get folder(): string {
    return this.#folder;
  }

  stat(path: FilePath): FileState | undefined {
    const stats = this.#stat(this.#locate(path), requireFile);
    return stats && stateOf(stats);
  }

  length(path: FilePath): number | undefined {
    const file = this.#locate(path);
    const { fullPath } = file;
    return this.#guard(fullPath, () => {
      const stats = this.#folders.has(file) ? file.stat(fullPath, { throwIfNoEntry: false }) : undefined;
      if (stats) requireFile(fullPath, stats);
      return stats?.size;
    });
  }

  identify(path: FilePath, kind: 'file' | 'folder' = 'file'): FileIdentity | undefined {
    const file = this.#locate(path);
    return this.#guard(file.fullPath, () => {
      const stats = this.#stat(file, kind === 'file' ? requireFile : requireFolder);
      if (!stats) return undefined;
      const owner = Number(stats.uid);
      const isOfStranger = owner !== (process.geteuid?.() ?? owner) && owner !== statSync(file.folder).uid;
      return { ...identityOf(stats), isOfStranger };
    });
  }

  remove(path: FilePath): void {
    const file = this.#locateToChange(path);
    if (!this.#stat(file, requireFile)) return;
    this.#guard(file.fullPath, () => {
      this.#forget(file.fullPath);
      unlinkSync(file.fullPath);
      this.#changedFolders.add(file.folder);
    });
  }

  isUnused(path: FilePath): boolean {
    const { fullPath } = this.#locate(path);
    return this.#guard(fullPath, () =>
      readdirSync(fullPath).every((name) => name === 'lost+found' || isDeletedName(name)),
    );
  }

  hasOnly(path: FilePath, paths: Pick<ReadonlySet<string>, 'has'>): boolean {
    return hasOnlyFiles(this.#locate(path).fullPath, path.join('/'), paths);
  }

  removeFolder(path: FilePath): void {
    const file = this.#locateToChange(path);
    const { fullPath, folder } = file;
    this.#guard(fullPath, () => {
      if (!this.#stat(file)?.isDirectory() || readdirSync(fullPath).length > 0) return;
      this.#folders.forget();
      rmdirSync(fullPath);
      this.#changedFolders.add(folder);
    });
  }

  create(path: FilePath, bytes: number, how = PLAIN_FILE): boolean {
    const file = this.#locateToChange(path);
    return this.#guard(file.fullPath, () => {
      this.#makeFolders(file, how);
      const fd = openNew(file.fullPath, how.mode);
      if (fd === undefined) return false;
      this.#changedFolders.add(file.folder);
      this.#keepOpen(file.fullPath, { fd, isWritable: true });
      if (bytes > 0) setLength(fd, 0, bytes, how.holes ?? [], this.#calls.preallocate);
      return true;
    });
  }

  createWith(path: FilePath, bytes: Uint8Array, how: NewFile): WrittenFile | undefined {
    const file = this.#locateToChange(path);
    return this.#guard(file.fullPath, () => {
      this.#makeFolders(file, how);
      this.#forget(file.fullPath);
      this.#changedFolders.add(file.folder);
      return writeNew(file.fullPath, bytes, how);
    });
  }

  #makeFolders(file: Located, { folderMode }: NewFile): void {
    this.#beforeCreating?.();
    this.#folders.make(file, this.#changedFolders, folderMode);
  }

  resize(path: FilePath, bytes: number, how = PLAIN_FILE): void {
    if (this.length(path) === undefined && this.create(path, bytes, how)) return;
    const file = this.#locateToChange(path);
    this.#guard(file.fullPath, () => {
      const fd = this.#descriptor(file, 'write');
      setLength(fd, fstatSync(fd).size, bytes, how.holes ?? [], this.#calls.preallocate);
    });
  }

  setAttributes(path: FilePath, attributes: FileAttributes): AttributeName[] {
    const file = this.#locateToChange(path);
    this.#changedAttributes.add(file.fullPath);
    return this.#guard(file.fullPath, () => applyAttributes(this.#descriptor(file, 'read'), file.fullPath, attributes));
  }

  rename(fromPath: FilePath, toPath: FilePath, replaces: boolean): boolean {
    const from = this.#locateToChange(fromPath);
    const to = this.#locate(toPath);
    return this.#guard(to.fullPath, () => {
      if (!this.#folders.has(from)) throw missing(from.fullPath);
      this.#forget(from.fullPath);
      this.#forget(to.fullPath);
      this.#changedFolders.add(to.folder);
      if (!replaces) return renameIfFree(from.fullPath, to.fullPath, this.#calls.renameNoReplace);
      this.requireReplaceable(toPath, fromPath);
      renamePatientlySync(from.fullPath, to.fullPath);
      return true;
    });
  }

  requireReplaceable(path: FilePath, successor: FilePath): void {
    const { fullPath } = this.#locate(path);
    this.#guard(fullPath, () => {
      requireClosed(this.#folder, [path.join('/')]);
      this.beforeReplacing?.(fullPath, this.#locate(successor).fullPath);
    });
  }

  open(path: FilePath): FileState | undefined {
    const file = this.#locate(path);
    return this.#guard(file.fullPath, () => {
      if (this.#open.has(file.fullPath) || !this.#folders.has(file)) return undefined;
      const found = this.#openIfThere(file);
      if (found) this.#keepOpen(file.fullPath, found.opened);
      return found?.state;
    });
  }

  /**
   * Opens a file for callers that read it with calls of their own.
   * @returns its descriptor, valid until the next call
   * @throws {FileError} as `read`
   */
  descriptor(path: FilePath): number {
    const file = this.#locate(path);
    return this.#guard(file.fullPath, () => this.#descriptor(file, 'read'));
  }

  read(path: FilePath, offset: number, into: Uint8Array): void {
    const file = this.#locate(path);
    this.#guard(file.fullPath, () => this.#fill(this.#descriptor(file, 'read'), file.fullPath, offset, into));
  }

  readOnce(path: FilePath, into: Uint8Array, accepts: (state: FileState) => boolean): boolean {
    const file = this.#locate(path);
    return this.#guard(file.fullPath, () => {
      const found = this.#folders.has(file) ? this.#openIfThere(file) : undefined;
      if (!found) return false;
      try {
        if (!accepts(found.state)) return false;
        this.#fill(found.opened.fd, file.fullPath, 0, into);
        return true;
      } finally {
        closeSync(found.opened.fd);
      }
    });
  }

  #fill(fd: number, fullPath: string, offset: number, into: Uint8Array): void {
    const read = this.#calls.read ?? readAnyway;
    for (let at = 0; at < into.length;) {
      const count = read(fd, at === 0 ? into : into.subarray(at), offset + at);
      if (count === 0) {
        throw new FileError(
          'TOO_SHORT',
          fullPath,
          `${fullPath} ends before byte ${offset + into.length}; re-check the content`,
        );
      }
      at += count;
    }
  }

  write(path: FilePath, offset: number, parts: readonly Uint8Array[], identity?: string): void {
    const file = this.#locateToChange(path);
    this.#guard(file.fullPath, () => {
      const fd = this.#descriptor(file, 'write', identity);
      writeBytes(fd, offset, parts, this.#calls);
    });
  }

  sync(paths: Iterable<FilePath>): void {
    const all = [...paths];
    const isMany = all.length >= SYNC_ALL_FROM || this.#changedFolders.size >= SYNC_ALL_FROM;
    if (isMany && this.#syncAll(all)) this.#changedAttributes.clear();
    else {
      for (const path of all) {
        const file = this.#locate(path);
        this.#guard(file.fullPath, () => {
          const fd = this.#descriptor(file, 'read');
          syncFile(fd, file.fullPath);
          if (this.#changedAttributes.delete(file.fullPath)) unlessRefused(() => fsyncSync(fd));
        });
      }
      // The user may have taken away a folder as soon as its files had their names.
      for (const folder of this.#changedFolders) if (existsSync(folder)) this.#guard(folder, () => syncFolder(folder));
    }
    this.#changedFolders.clear();
  }

  syncInBackground(paths: readonly FilePath[]): Promise<void> | undefined {
    const sync = this.#calls.syncFileSystemInBackground;
    const fd = sync && paths.length >= SYNC_ALL_FROM ? this.#openDiskOf(paths) : undefined;
    if (!sync || fd === undefined) return undefined;
    const folders = [...this.#changedFolders];
    const withAttributes = [...this.#changedAttributes];
    this.#changedFolders.clear();
    this.#changedAttributes.clear();
    const stillDue = () => {
      for (const folder of folders) this.#changedFolders.add(folder);
      for (const fullPath of withAttributes) this.#changedAttributes.add(fullPath);
    };
    return sync(fd, this.#folder)
      .finally(() => closeSync(fd))
      .then(
        (isSynced) => {
          if (isSynced) return;
          stillDue();
          this.sync(paths);
        },
        (error) => {
          stillDue();
          throw fileError(this.#folder, error);
        },
      );
  }

  /** @returns false if this is not supported, or as `#openDiskOf` */
  #syncAll(paths: readonly FilePath[]): boolean {
    const { syncFileSystem } = this.#calls;
    const fd = syncFileSystem && this.#openDiskOf(paths);
    if (!syncFileSystem || fd === undefined) return false;
    try {
      return this.#guard(this.#folder, () => syncFileSystem(fd, this.#folder));
    } finally {
      closeSync(fd);
    }
  }

  /** Opens the download folder. Returns undefined if a folder to sync is gone, or is on another file system. */
  #openDiskOf(paths: readonly FilePath[]): number | undefined {
    return this.#guard(this.#folder, () => {
      const dev = deviceOf(this.#folder);
      const folders = new Set([...paths.map((path) => this.#locate(path).folder), ...this.#changedFolders]);
      const isOneDisk = dev !== undefined && folders.values().every((folder) => deviceOf(folder) === dev);
      return isOneDisk ? openSync(this.#folder, constants.O_RDONLY) : undefined;
    });
  }

  close(): void {
    for (const { fd } of this.#open.values()) closeSync(fd);
    this.#open.clear();
    this.#folders.forget();
  }

  /** Returns undefined if nothing is there. @param check throws if it is of the wrong kind */
  #stat(file: Located, check?: (fullPath: string, stats: BigIntStats) => void): BigIntStats | undefined {
    return this.#guard(file.fullPath, () => {
      if (!this.#folders.has(file)) return undefined;
      const stats = file.stat(file.fullPath, { bigint: true, throwIfNoEntry: false });
      if (stats) check?.(file.fullPath, stats);
      return stats;
    });
  }

  /** Opens for reading only if that is enough: the user may share files without permission to write them. */
  #descriptor(file: Located, purpose: Purpose, identity?: string): number {
    const { fullPath } = file;
    const open = this.#open.get(fullPath);
    if (open) {
      this.#open.delete(fullPath);
      if (open.isWritable || purpose === 'read') {
        // Reinsert it at the end, as the most recently used one.
        this.#open.set(fullPath, open);
        return open.fd;
      }
      closeSync(open.fd);
    }
    const { opened } = this.#openFile(file, purpose, identity);
    this.#keepOpen(fullPath, opened);
    return opened.fd;
  }

  #forget(fullPath: string): void {
    if (this.#open.size === 0) return;
    const open = this.#open.get(fullPath);
    if (open) closeSync(open.fd);
    this.#open.delete(fullPath);
  }

  #keepOpen(fullPath: string, opened: OpenFile): void {
    // Drop the descriptor of a former file at this path.
    this.#forget(fullPath);
    this.#open.set(fullPath, opened);
    if (this.#open.size > MAX_OPEN_FILES) this.#forget(this.#open.keys().next().value!);
  }

  #openIfThere(file: Located): { opened: OpenFile; state: FileState } | undefined {
    try {
      return this.#openFile(file, 'read');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  }

  /** @param identity of the expected file; without it, any file is accepted */
  #openFile(file: Located, purpose: Purpose, identity?: string): { opened: OpenFile; state: FileState } {
    const { fullPath } = file;
    if (!this.#folders.has(file)) throw missing(fullPath);
    // Opening something else for reading does no harm, so reads save the first of the two checks.
    if (purpose !== 'read' || !NEVER_FOLLOWS) {
      const there = file.stat(fullPath, { throwIfNoEntry: false });
      if (!there) throw missing(fullPath);
      requireFile(fullPath, there);
    }
    const isWritable = purpose !== 'read' && !this.#readOnly;
    const access = isWritable ? constants.O_RDWR : constants.O_RDONLY;
    const fd = openSync(fullPath, access | (file.stat === lstatSync ? SAFE_FLAGS : FOLLOWING_FLAGS));
    try {
      // The file may have been replaced between the check and the opening.
      const stats = fstatSync(fd, { bigint: true });
      requireFile(fullPath, stats);
      if (identity !== undefined && identityOf(stats).identity !== identity) {
        throw new FileError('FILE_EXISTS', fullPath, `${fullPath} was replaced by another program; move it away`);
      }
      return { opened: { fd, isWritable }, state: stateOf(stats) };
    } catch (error) {
      closeSync(fd);
      throw error;
    }
  }

  /** Joins the path without normalizing it, as names in torrents contain no separators. */
  #locate(path: FilePath): Located {
    if (this.#last?.path === path) return this.#last;
    // Reuse the string: a Set finds one that it has seen before without reading it again.
    const folder = this.#last && areNeighbours(this.#last.path, path) ? this.#last.folder : this.#folderOf(path);
    const fullPath =
      this.#copies?.get(path.join('/')) ?? (path.length > 1 ? folder + sep : this.#inside) + path[path.length - 1];
    const stat = this.#folders.mayBeLink(path.length - 1) ? statSync : lstatSync;
    this.#last = { path, fullPath, stat, folder };
    return this.#last;
  }

  #folderOf(path: FilePath): string {
    return path.length > 1 ? this.#inside + path.slice(0, -1).join(sep) : this.#folder;
  }

  /** @throws {FileError} if the path may lead through a link */
  #locateToChange(path: FilePath): Located {
    const file = this.#locate(path);
    if (!this.#hasLinks) return file;
    const message = `${file.fullPath} lies behind a link, and nothing is written through links; put it back, or else share it again or get it with --update`;
    throw new FileError('LEADS_ELSEWHERE', file.fullPath, message);
  }

  #guard<Result>(fullPath: string, act: () => Result): Result {
    try {
      return act();
    } catch (error) {
      this.#folders.forget();
      throw fileError(fullPath, error);
    }
  }
}

/** Returns whether two files are in the same folder. */
function areNeighbours(one: FilePath, other: FilePath): boolean {
  if (one.length !== other.length) return false;
  for (let depth = one.length - 2; depth >= 0; depth--) if (one[depth] !== other[depth]) return false;
  return true;
}

function deviceOf(folder: string): number | undefined {
  return orNothing(() => statSync(folder).dev);
}

function readAnyway(fd: number, into: Uint8Array, offset: number): number {
  return readSync(fd, into, 0, into.length, offset);
}

type Purpose = 'read' | 'write';

/** A file of the content and its path on this system. */
interface Located {
  readonly path: FilePath;
  readonly fullPath: string;
  /** `statSync` if the file itself may be a link. */
  readonly stat: typeof lstatSync;
  /** The folder that contains it. */
  readonly folder: string;
}

interface OpenFile {
  readonly fd: number;
  readonly isWritable: boolean;
}

const FOLLOWING_FLAGS = SAFE_FLAGS & ~(constants.O_NOFOLLOW ?? 0);
/** Whether this system has `SAFE_FLAGS`. */
const NEVER_FOLLOWS = constants.O_NOFOLLOW !== undefined && constants.O_NONBLOCK !== undefined;
