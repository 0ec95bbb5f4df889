import { CodedError } from '../../runtime/coded-error.ts';

/** Names relative to the download folder, as checked by torrent-paths.ts. */
export type FilePath = readonly string[];

/**
 * The links through which a shared content is read: only the one that the user named, or those inside its folder too.
 */
export type FollowedLinks = 'top' | 'all';

/** Files of a shared content that are read from a copy: its absolute path, by the file's `FilePath` with slashes. */
export type FileCopies = ReadonlyMap<string, string>;

export interface FileState {
  readonly bytes: number;
  /** When its bytes last changed. Programs can set this time. */
  readonly mtimeNs: bigint;
  /** When its bytes or its attributes last changed. Programs cannot set this time. */
  readonly ctimeNs: bigint;
  /** Differs if another file takes the same name. Some file systems renumber their files at each mount. */
  readonly inode: bigint;
}

/** Returns whether a file stayed unchanged between two states. */
export function isSameState(one: FileState | undefined, other: FileState | undefined): boolean {
  return haveSameTimes(one, other) && one?.inode === other?.inode;
}

/** Like `isSameState`, whatever the inodes are. */
export function haveSameTimes(one: FileState | undefined, other: FileState | undefined): boolean {
  return one?.bytes === other?.bytes && one?.mtimeNs === other?.mtimeNs && one?.ctimeNs === other?.ctimeNs;
}

/** Returns the times of a state as `peer.db` has them. */
export function timesOf({ mtimeNs, ctimeNs }: FileState): string {
  return `${mtimeNs} ${ctimeNs}`;
}

/** Identifies the file or folder at a path. */
export interface FileIdentity {
  /** Even a later file at the same path has another one, unless it is only a number (`isNumber`). */
  readonly identity: string;
  readonly bytes: number;
  /** Number of hard links. Writing through one name changes what the others show. */
  readonly links: number;
  /** True if it belongs neither to this user nor to the owner of its folder. Anybody can put a file into `/tmp`. */
  readonly isOfStranger?: boolean;
}

/** Bytes of a file; `end` is exclusive. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

export interface FileAttributes {
  /** The bits of 0o777. */
  readonly mode: number;
  /** When it was last modified, in whole microseconds since 1970. Default: unchanged. */
  readonly mtimeUs?: number | undefined;
  /** If other users cannot read or write an existing file now, that stays so. Its owner may have closed it. */
  readonly staysClosed?: boolean | undefined;
}

export type AttributeName = 'mode' | 'time';

/** How to create a file. The umask applies to all modes. */
export interface NewFile extends FileAttributes {
  /** Ranges for which no disk space is reserved, in order. */
  readonly holes?: readonly ByteRange[];
  /** Returns the mode for a missing folder, given its index in the file's path. */
  readonly folderMode?: (depth: number) => number;
}

/** A file right after it was created. */
export interface WrittenFile {
  readonly state: FileState;
  readonly identity: string;
  /** Whether it has the mode and the time that were asked for. */
  readonly hasAttributes: boolean;
}

export type FileErrorCode =
  /** A file that this peer did not create is where a file of the content should go. */
  | 'FILE_EXISTS'
  /** The folder has files of the user, and some of the content must not go into it, even if files may be replaced. */
  | 'FOLDER_EXISTS'
  | 'MISSING'
  | 'TOO_SHORT'
  | 'CHANGED'
  | 'NOT_A_FILE'
  | 'LEADS_ELSEWHERE'
  | 'UNWRITABLE'
  /** The disk that had its files is away. */
  | 'UNMOUNTED'
  /** A database cannot be replaced: a program has it open, or has left its log behind. */
  | 'DATABASE_OPEN'
  /** The disk cannot replace a file while a program has it open. */
  | 'FILE_OPEN'
  | 'DISK_FULL'
  | 'FILE_FAILED';

/** A file of a content cannot be read or written. The message names the file and says what to do. */
export class FileError extends CodedError<FileErrorCode> {
  override readonly name = 'FileError';
  readonly path: string;

  constructor(code: FileErrorCode, path: string, message: string, options?: ErrorOptions) {
    super(code, message, options);
    this.path = path;
  }
}

/**
 * The files of one download folder, and nothing outside it. All methods are synchronous and throw `FileError`.
 *
 * Written bytes can be read immediately, but are on the disk only after `sync`. A power cut may lose any part of the
 * unsynced data, in any order, down to single sectors. Tests replace this layer to simulate power cuts.
 */
export interface FileLayer {
  /** Returns undefined if there is no such file. */
  stat(path: FilePath): FileState | undefined;
  /** Returns the same as `bytes` of `stat`, at half the cost. */
  length(path: FilePath): number | undefined;
  /** Returns undefined if nothing is there. @param kind what to expect at the path; default: a file */
  identify(path: FilePath, kind?: 'file' | 'folder'): FileIdentity | undefined;
  /** Deletes a file. Its other hard links keep the contents. */
  remove(path: FilePath): void;
  /** Returns whether a folder is as empty as a new disk. */
  isUnused(path: FilePath): boolean;
  /**
   * Returns whether a folder has regular files at any depth, and only these.
   * @param paths with slashes, from the folder's own name
   */
  hasOnly(path: FilePath, paths: Pick<ReadonlySet<string>, 'has'>): boolean;
  /** Deletes a folder if it is empty. */
  removeFolder(path: FilePath): void;
  /**
   * Creates a file of `bytes` zeros, and its folders.
   * @returns false if the path exists already; it stays unchanged
   */
  create(path: FilePath, bytes: number, how?: NewFile): boolean;
  /**
   * Creates a file with these bytes, and its folders.
   * @returns undefined if the path exists already; it stays unchanged
   */
  createWith(path: FilePath, bytes: Uint8Array, how: NewFile): WrittenFile | undefined;
  /**
   * Sets the length of a file in bytes. Truncates it or appends zeros; creates it and its folders if it does not exist.
   */
  resize(path: FilePath, bytes: number, how?: NewFile): void;
  /** Changes the mode and the time of a file. @returns those that its disk did not keep */
  setAttributes(path: FilePath, attributes: FileAttributes): AttributeName[];
  /**
   * Renames a file within its folder. The next `sync` makes that durable.
   * @param replaces allows replacing a file that has the new name
   * @returns false if something else has the new name; both stay unchanged
   */
  rename(from: FilePath, to: FilePath, replaces: boolean): boolean;
  /** Makes the checks of a `rename` that replaces, and changes nothing. @throws {FileError} DATABASE_OPEN, FILE_OPEN */
  requireReplaceable?(path: FilePath, successor: FilePath): void;
  /**
   * Opens a file for `read` and returns its state, which costs less than calling `stat` and then `read`.
   * @returns undefined if there is no file, or if it may have been replaced since it was opened
   */
  open(path: FilePath): FileState | undefined;
  /** Fills `into`. @throws {FileError} TOO_SHORT or MISSING */
  read(path: FilePath, offset: number, into: Uint8Array): void;
  /**
   * Fills `into` from the start of a file, which does not stay open. For a small file, this costs less than `open` and
   * `read`.
   * @returns false, without reading, if there is no file or if its state is not accepted
   */
  readOnce?(path: FilePath, into: Uint8Array, accepts: (state: FileState) => boolean): boolean;
  /**
   * Writes the parts one after another, within the length of an existing file. Long runs of zeros become holes.
   * @param identity of the expected file; another file in its place is left unchanged
   * @throws {FileError} FILE_EXISTS
   */
  write(path: FilePath, offset: number, parts: readonly Uint8Array[], identity?: string): void;
  /** Makes these files durable: their bytes, lengths and attributes, and all new names in folders. */
  sync(paths: Iterable<FilePath>): void;
  /**
   * Like `sync`, but other calls may come meanwhile. It does not cover what they change.
   * @returns undefined, without doing anything, if only `sync` is possible or worthwhile
   */
  syncInBackground?(paths: readonly FilePath[]): Promise<void> | undefined;
  /** Closes all open files. Later calls open them again. */
  close(): void;
}
