import {
  type BigIntStats,
  closeSync,
  constants,
  existsSync,
  fstatSync,
  ftruncateSync,
  lstatSync,
  openSync,
  readdirSync,
  readSync,
  realpathSync,
  rmdirSync,
  statSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { resolve, sep } from 'node:path';
import { LazySet } from '../../runtime/lazy-collections.ts';
import { makeFolder } from '../../runtime/make-folder.ts';
import { syncFile, syncFolder } from '../../runtime/sync-to-disk.ts';
import { fileError, missing, requireFile, requireFolder } from './disk-errors.ts';
import { identityOf } from './file-identity.ts';
import { FileError, type FileIdentity, type FileLayer, type FilePath, type FileState } from './file-layer.ts';
import { RealFolders } from './ownership/real-folders.ts';

/** Files kept open at the same time. The least recently used one is closed first. */
export const MAX_OPEN_FILES = 128;

export interface DiskFilesOptions {
  /** The download folder, created for writing if it does not exist. It may itself be a link, since the user chose it. */
  readonly folder: string;
  /** Opens files for reading only. */
  readonly readOnly?: boolean;
  /** Native system calls. Without them, slower ways are used. */
  readonly calls?: FileCalls;
}

/** System calls that Node does not offer (linux-file-calls.ts). */
export interface FileCalls {
  /** Syncs the whole file system of a descriptor, which covers many files in one call. Returns false if it cannot. */
  readonly syncFileSystem?: (fd: number, folder: string) => boolean;
  /** Extends a file and reserves the disk space. Returns false if the file system does not support it. */
  readonly preallocate?: (fd: number, bytes: number) => boolean;
  /** Starts writing cached data of a file to the disk, without waiting. */
  readonly startWriting?: (fd: number, offset: number, bytes: number) => void;
  /** Reads from an open file without waiting for the disk, or throws. Returns the number of bytes. */
  readonly read?: (fd: number, into: Uint8Array, offset: number) => number;
}

/** For shorter files the call costs more than it saves, because they are written in one go anyway. */
const PREALLOCATE_FROM_BYTES = 64 * 1024;
/** Shorter writes are left to the system, which combines them until the next sync. */
const START_WRITING_FROM_BYTES = 32 * 1024;

/** From this many files on, sync the whole file system in one call. This measured 20 times as fast for 1,000 files of 100 KiB. */
export const SYNC_ALL_FROM = 16;

/**
 * Files of a real folder. It follows no link below that folder and opens only regular files. Otherwise anyone who can place a
 * link there could make this peer read or overwrite other files.
 */
export class DiskFiles implements FileLayer {
  readonly #folder: string;
  /** The prefix of all paths in the folder. */
  readonly #inside: string;
  readonly #readOnly: boolean;
  readonly #calls: FileCalls;
  readonly #folders: RealFolders;
  /** Descriptors by path, least recently used first. */
  readonly #open = new Map<string, OpenFile>();
  /** Folders with new entries that a power cut could still lose. */
  readonly #changedFolders = new LazySet<string>();
  /** The last path looked up, cached because several calls in a row usually use the same file. */
  #last: Located | undefined;

  /** @throws {FileError} if the folder cannot be created or is not a folder */
  constructor({ folder, readOnly = false, calls = {} }: DiskFilesOptions) {
    this.#readOnly = readOnly;
    this.#calls = calls;
    this.#folder = openFolder(folder, readOnly);
    this.#folders = new RealFolders(this.#folder);
    this.#inside = this.#folder.endsWith(sep) ? this.#folder : this.#folder + sep;
  }

  /** The real path of the download folder. */
  get folder(): string {
    return this.#folder;
  }

  stat(path: FilePath): FileState | undefined {
    const file = this.#locate(path);
    const { place } = file;
    return this.#guard(place, () => {
      if (!this.#folders.has(file)) return undefined;
      const stats = lstatSync(place, { bigint: true, throwIfNoEntry: false });
      if (!stats) return undefined;
      requireFile(place, stats);
      return stateOf(stats);
    });
  }

  length(path: FilePath): number | undefined {
    const file = this.#locate(path);
    const { place } = file;
    return this.#guard(place, () => {
      const stats = this.#folders.has(file) ? lstatSync(place, { throwIfNoEntry: false }) : undefined;
      if (stats) requireFile(place, stats);
      return stats?.size;
    });
  }

  identify(path: FilePath, kind: 'file' | 'folder' = 'file'): FileIdentity | undefined {
    const file = this.#locate(path);
    const { place } = file;
    return this.#guard(place, () => {
      const stats = this.#folders.has(file) ? lstatSync(place, { bigint: true, throwIfNoEntry: false }) : undefined;
      if (!stats) return undefined;
      if (kind === 'file') requireFile(place, stats);
      else requireFolder(place, stats);
      return identityOf(stats);
    });
  }

  remove(path: FilePath): void {
    const file = this.#locate(path);
    const { place, folder } = file;
    this.#guard(place, () => {
      if (!this.#folders.has(file)) return;
      const stats = lstatSync(place, { throwIfNoEntry: false });
      if (!stats) return;
      requireFile(place, stats);
      this.#forget(place);
      unlinkSync(place);
      this.#changedFolders.add(folder);
    });
  }

  removeFolder(path: FilePath): void {
    const file = this.#locate(path);
    const { place, folder } = file;
    this.#guard(place, () => {
      if (!this.#folders.has(file)) return;
      const stats = lstatSync(place, { throwIfNoEntry: false });
      if (!stats?.isDirectory() || readdirSync(place).length > 0) return;
      this.#folders.forget();
      rmdirSync(place);
      this.#changedFolders.add(folder);
    });
  }

  create(path: FilePath, bytes: number, executable = false, isSparse = false): boolean {
    const file = this.#locate(path);
    const { place, folder } = file;
    return this.#guard(place, () => {
      this.#folders.make(file, this.#changedFolders);
      const fd = openNew(place, executable);
      if (fd === undefined) return false;
      this.#changedFolders.add(folder);
      this.#keepOpen(place, { fd, isWritable: true });
      if (isSparse) ftruncateSync(fd, bytes);
      else if (bytes > 0) this.#setLength(fd, 0, bytes);
      return true;
    });
  }

  resize(path: FilePath, bytes: number, executable = false): void {
    const file = this.#locate(path);
    const purpose = executable ? 'createExecutable' : 'create';
    this.#guard(file.place, () => {
      const fd = this.#descriptor(file, purpose);
      this.#setLength(fd, fstatSync(fd).size, bytes);
    });
  }

  #setLength(fd: number, size: number, bytes: number): void {
    if (bytes < PREALLOCATE_FROM_BYTES || size >= bytes || !this.#makeRoom(fd, size, bytes)) ftruncateSync(fd, bytes);
  }

  /** @returns false if the length is unchanged and must be set in another way */
  #makeRoom(fd: number, size: number, bytes: number): boolean {
    try {
      return this.#calls.preallocate?.(fd, bytes) ?? false;
    } catch (error) {
      // Give back the space reserved so far, so that a full disk does not stay full.
      ftruncateSync(fd, size);
      throw error;
    }
  }

  open(path: FilePath): FileState | undefined {
    const file = this.#locate(path);
    return this.#guard(file.place, () => {
      if (this.#open.has(file.place) || !this.#folders.has(file)) return undefined;
      const found = this.#openIfThere(file);
      if (found) this.#keepOpen(file.place, found.opened);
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
    return this.#guard(file.place, () => this.#descriptor(file, 'read'));
  }

  read(path: FilePath, offset: number, into: Uint8Array): void {
    const file = this.#locate(path);
    const read = this.#calls.read ?? readAnyway;
    this.#guard(file.place, () => {
      const fd = this.#descriptor(file, 'read');
      for (let at = 0; at < into.length; ) {
        const count = read(fd, at === 0 ? into : into.subarray(at), offset + at);
        if (count === 0) {
          throw new FileError(
            'TOO_SHORT',
            file.place,
            `${file.place} ends before byte ${offset + into.length}; re-check the content`,
          );
        }
        at += count;
      }
    });
  }

  write(path: FilePath, offset: number, bytes: Uint8Array, identity?: string): void {
    const file = this.#locate(path);
    this.#guard(file.place, () => {
      const fd = this.#descriptor(file, 'write', identity);
      for (let at = 0; at < bytes.length; ) at += writeSync(fd, bytes, at, bytes.length - at, offset + at);
      if (bytes.length >= START_WRITING_FROM_BYTES) this.#calls.startWriting?.(fd, offset, bytes.length);
    });
  }

  sync(paths: Iterable<FilePath>): void {
    const all = [...paths];
    if (all.length < SYNC_ALL_FROM || !this.#syncAll(all)) {
      for (const path of all) {
        const file = this.#locate(path);
        this.#guard(file.place, () => syncFile(this.#descriptor(file, 'read'), file.place));
      }
      for (const folder of this.#changedFolders) this.#guard(folder, () => syncFolder(folder));
    }
    this.#changedFolders.clear();
  }

  /** @returns false if this is not supported, or if some of the files are on another file system */
  #syncAll(paths: readonly FilePath[]): boolean {
    const { syncFileSystem } = this.#calls;
    if (!syncFileSystem) return false;
    return this.#guard(this.#folder, () => {
      const { dev } = statSync(this.#folder);
      const folders = new Set(paths.map((path) => this.#locate(path).folder));
      for (const folder of folders) if (statSync(folder).dev !== dev) return false;
      let isSynced = false;
      withFolder(this.#folder, (fd) => {
        isSynced = syncFileSystem(fd, this.#folder);
      });
      return isSynced;
    });
  }

  close(): void {
    for (const { fd } of this.#open.values()) closeSync(fd);
    this.#open.clear();
    this.#folders.forget();
  }

  /** Opens for reading only if that is enough: the user may share files without permission to write them. */
  #descriptor(file: Located, purpose: Purpose, identity?: string): number {
    const { place } = file;
    const open = this.#open.get(place);
    if (open) {
      this.#open.delete(place);
      if (open.isWritable || purpose === 'read') {
        // Reinsert it at the end, as the most recently used one.
        this.#open.set(place, open);
        return open.fd;
      }
      closeSync(open.fd);
    }
    const isWritable = purpose !== 'read' && !this.#readOnly;
    const { opened } = this.#openFile(file, purpose, isWritable, identity);
    this.#keepOpen(place, opened);
    return opened.fd;
  }

  #forget(place: string): void {
    const open = this.#open.get(place);
    if (open) closeSync(open.fd);
    this.#open.delete(place);
  }

  #keepOpen(place: string, opened: OpenFile): void {
    // Drop the descriptor of a former file at this path.
    this.#forget(place);
    this.#open.set(place, opened);
    if (this.#open.size <= MAX_OPEN_FILES) return;
    const [[oldestPlace, oldest]] = this.#open;
    this.#open.delete(oldestPlace);
    closeSync(oldest.fd);
  }

  #openIfThere(file: Located): { opened: OpenFile; state: FileState } | undefined {
    try {
      return this.#openFile(file, 'read', false);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  }

  /** @param identity of the expected file; without it, any file is accepted */
  #openFile(
    file: Located,
    purpose: Purpose,
    isWritable: boolean,
    identity?: string,
  ): { opened: OpenFile; state: FileState } {
    const { place, folder } = file;
    const mayCreate = purpose === 'create' || purpose === 'createExecutable';
    if (mayCreate) this.#folders.make(file, this.#changedFolders);
    else if (!this.#folders.has(file)) throw missing(place);
    // Opening something else for reading does no harm, so reads save the first of the two checks.
    if (purpose !== 'read' || !NEVER_FOLLOWS) {
      const there = lstatSync(place, { throwIfNoEntry: false });
      if (there) requireFile(place, there);
      else if (mayCreate) this.#changedFolders.add(folder);
      else throw missing(place);
    }
    const access = isWritable ? constants.O_RDWR : constants.O_RDONLY;
    const mode = modeOf(purpose === 'createExecutable');
    const fd = openSync(place, access | SAFE_FLAGS | (mayCreate ? constants.O_CREAT : 0), mode);
    try {
      // The file may have been replaced between the check and the opening.
      const stats = fstatSync(fd, { bigint: true });
      requireFile(place, stats);
      if (identity !== undefined && identityOf(stats).identity !== identity) {
        throw new FileError('FILE_EXISTS', place, `${place} was replaced by another program; move it away`);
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
    const place = this.#inside + path.join(sep);
    const folder = path.length > 1 ? place.slice(0, place.lastIndexOf(sep)) : this.#folder;
    // Reuse the string: a Map finds one that it has seen before in half the time.
    this.#last = { path, place, folder: folder === this.#last?.folder ? this.#last.folder : folder };
    return this.#last;
  }

  #guard<Result>(place: string, act: () => Result): Result {
    try {
      return act();
    } catch (error) {
      this.#folders.forget();
      throw fileError(place, error);
    }
  }
}

/** Returns the real path of the download folder, and creates it for writing. @throws {FileError} */
function openFolder(folder: string, readOnly: boolean): string {
  try {
    if (!readOnly && !existsSync(resolve(folder))) makeDownloadFolder(resolve(folder));
    const real = realpathSync(resolve(folder));
    if (statSync(real).isDirectory()) return real;
  } catch (error) {
    throw fileError(folder, error);
  }
  throw new FileError('NOT_A_FILE', folder, `${folder} is not a folder; choose another`);
}

/** Some places that cannot hold new folders, such as /proc, report ENOENT. */
function makeDownloadFolder(folder: string): void {
  try {
    makeFolder(folder);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause;
    throw new FileError('UNWRITABLE', folder, `${folder} cannot be created; choose another folder`, { cause });
  }
}

function readAnyway(fd: number, into: Uint8Array, offset: number): number {
  return readSync(fd, into, 0, into.length, offset);
}

type Purpose = 'read' | 'write' | 'create' | 'createExecutable';

/** A file of the content and its path on this system. */
interface Located {
  readonly path: FilePath;
  readonly place: string;
  /** The folder that contains it. */
  readonly folder: string;
}

interface OpenFile {
  readonly fd: number;
  readonly isWritable: boolean;
}

/** Do not follow a link at the end of the path, and do not wait for a writer if it is a pipe. Windows has neither flag. */
const NEVER_FOLLOWS = constants.O_NOFOLLOW !== undefined && constants.O_NONBLOCK !== undefined;
const SAFE_FLAGS = (constants.O_NOFOLLOW ?? 0) | (constants.O_NONBLOCK ?? 0);

/** The mode before the user's umask is applied. */
function modeOf(executable: boolean): number {
  return executable ? 0o777 : 0o666;
}

/** Creates a file and opens it. It cannot be an existing file or a link. @returns undefined if the path exists already */
function openNew(place: string, executable: boolean): number | undefined {
  const flags = constants.O_RDWR | constants.O_CREAT | constants.O_EXCL | SAFE_FLAGS;
  try {
    return openSync(place, flags, modeOf(executable));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return undefined;
    throw error;
  }
}

function withFolder(folder: string, act: (fd: number) => void): void {
  const fd = openSync(folder, constants.O_RDONLY);
  try {
    act(fd);
  } finally {
    closeSync(fd);
  }
}

export function stateOf({ size, mtimeNs, ctimeNs, ino }: BigIntStats): FileState {
  return { bytes: Number(size), changed: `${mtimeNs} ${ctimeNs}`, inode: String(ino) };
}
