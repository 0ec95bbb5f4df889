import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import type { LogSettings } from '../../../runtime/logger.ts';
import type { Bitfield } from '../../base/bitfield.ts';
import type { SeedingRecord } from '../../base/seeding.ts';
import type { SentBytes } from '../../base/zeros.ts';
import type { RenamedPaths } from '../../disk/disk-names.ts';
import type { FileCopies } from '../../disk/file-layer.ts';
import type { Place } from '../../disk/place.ts';
import type { StateChanges, StateTable } from '../../disk/state-table.ts';
import type { NotCopiedGroup } from '../../disk/tree/not-copied.ts';
import type { NotCopied } from '../../disk/tree/tree.ts';
import type { PassedInfo } from '../base/content-info.ts';
import type { FileStates } from '../base/sealed-files.ts';
import type { SealRange } from '../base/seals.ts';
import type { ChunkPage, Content } from '../database/database.ts';
import type { EarlierQuery } from '../database/earlier-blob.ts';
import type { StoredVersion } from '../database/earlier-version.ts';
import type { EntryCalls } from '../database/entry-table.ts';
import type { LiveRecord, NewRecord, PlacedRecord } from '../database/version-records.ts';

// What the threads that write and read offer to the main thread. Data is in shared memory, so it is never copied.

/** Worker data of each of these threads. */
export interface StoreThreadOptions {
  readonly logging: LogSettings;
}

export interface WritingThreadOptions extends StoreThreadOptions {
  /** The folder of `peer.db`. */
  readonly dataFolder: string;
  /** See `PeerDatabase.isTemporary`. */
  readonly isTemporary: boolean;
}

/** The writing thread. Apart from `moveDownload`, only it writes to the database. */
export interface WritingCalls extends EntryCalls {
  contents(): Content[];
  open(wanted: ContentToOpen, info: PassedInfo): OpenedContent;
  version(sha1: string): Uint8Array | undefined;
  saveVersion(sha1: string, stored: Uint8Array | undefined): void;
  seeding(sha1: string): SeedingRecord;
  saveSeeding(records: ReadonlyMap<string, SeedingRecord>, isDurable: boolean): void;
  replaceTorrent(sha1: string, metainfo: Uint8Array): void;
  isShare(sha1: string): boolean;
  contentsAt(place: Place): string[];
  /** See `surveyWanted`. */
  survey(sha1: string): FileSurvey;
  keepAsOriginals(sha1: string): void;
  manifestBytes(sha1: string): Uint8Array | undefined;
  earlierBlob(query: EarlierQuery, part: 'torrent' | 'manifest'): Uint8Array | undefined;
  /** Checks a manifest against the torrent, and stores it. Returns its hash. */
  saveManifest(sha1: string, bytes: Uint8Array): string;
  storedVersion(sha1: string): StoredVersion | undefined;
  /** Writes those of the pieces that have the right hash, and says which they are. */
  write(sha1: string, pieces: readonly PieceToWrite[]): { readonly areRight: boolean[]; readonly changes: FileChanges };
  /** Takes the result of hashing a piece on the disk. Returns false also if its files are too long. */
  checked(sha1: string, piece: number, isRight: boolean): boolean;
  /** Prepares for downloading the missing pieces. */
  claim(sha1: string, choices: ClaimChoices): ClaimedFiles & { readonly changes: FileChanges };
  /** Records which files the user does not want, as a bit field of file indexes. */
  choose(sha1: string, unwanted: Uint8Array): void;
  finish(sha1: string, checksForChanges: boolean): FinishedContent;
  /** Like `finish` of a finished content, but checks only these files. */
  inspect(sha1: string, indexes: readonly number[]): Pick<FinishedContent, 'changed' | 'changes'>;
  /** See `findUserModified`. */
  userModified(sha1: string): UserModified | undefined;
  /** See `fileConditions`. */
  fileConditions(sha1: string, indexes: readonly number[], isShared: boolean): FileConditions;
  /** See `readUntouched`. @param into shared memory */
  readUntouched(sha1: string, offset: number, into: Uint8Array): boolean;
  /** Takes note that changed files were hashed again and are correct in these states. */
  verified(sha1: string, states: FileStates): void;
  markAllUnverified(sha1: string): FileChanges;
  /** Files are renamed when a group ends, which may happen between two calls. */
  takeChanges(sha1: string): FileChanges;
  /** Ends its group and closes its files until their next use. */
  forgetFiles(sha1: string): void;
  saveNotCopied(sha1: string, notCopied: OpenedContent['notCopied']): void;
  close(sha1: string): void;
  /** The paths are full ones. */
  planRemoval(removal: Removal, further: FurtherFiles<string>): PlannedRemoval<string>;
  removalEffects(removal: Removal): RemovalEffects;
  /** Undefined unless the content is open, and behind a link. */
  editsBehindLink(sha1: string): { readonly place: Place; readonly edited: readonly string[] } | undefined;
  hasSharesIn(place: Place): boolean;
  remove(sha1: string, deletesFiles: boolean): void;
  chunkPage(sha1: string, limit: number, after?: number): ChunkPage;
  /** These replace one version of a place by another; see `OpenContents` and `installRecord`. */
  recordAt(place: Place): PlacedRecord | undefined;
  isUnfinished(sha1: string): boolean;
  liveRecord(sha1: string, userModified?: readonly number[]): LiveRecord;
  expectInstall(sha1: string): void;
  install(place: Place, from: string, record: NewRecord): void;
  installAndOpen(wanted: ContentToOpen, info: PassedInfo, place: Place, from: string, record: NewRecord): OpenedContent;
  /** Closes all contents and the database. */
  stop(): void;
}

/** The contents of a place that are removed together, with their files. */
export interface Removal {
  readonly place: Place;
  /** In the order of their removal. */
  readonly sha1s: readonly string[];
  /** The content that a repair has closed. The plan opens it, so the other calls for this sha1 wait (`inOrderOfContent`). */
  readonly sha1?: string | undefined;
}

/** What a higher layer must know to find its `FurtherFiles`. */
export interface RemovalEffects {
  /** True if no content stays at the place, and the user has not shared the last one. */
  readonly vacatesPlace: boolean;
  /** See `StorageExtension.keepEdits`. */
  readonly editsBehindLink: readonly string[];
}

/** The files that a higher layer deletes along with a place. All paths are full ones. */
export interface FurtherFiles<Kind> {
  readonly groups: readonly {
    readonly kind: Kind;
    readonly paths: readonly string[];
    /** See `PlannedFiles.addPath`. */
    readonly areUnfinished: boolean;
  }[];
  /** Whatever else is in these is listed as kept. */
  readonly folders: readonly string[];
}

/** `file`: a downloaded file or link; `part`: an unfinished one; `upload`: the peer's copy of an uploaded file. */
export type DeletedKind = 'file' | 'part' | 'upload';

export interface PlannedFile<FurtherKind = never> {
  readonly path: string;
  /** The bytes that its deletion frees. */
  readonly size: number;
  readonly kind: DeletedKind | FurtherKind;
  /** Changes if the file is written to or replaced. */
  readonly stamp: string;
}

export interface PlannedRemoval<FurtherKind = never> {
  readonly deleted: readonly PlannedFile<FurtherKind>[];
  /** The paths of the item's other files. Empty if nothing is deleted, because then all of them stay. */
  readonly kept: readonly string[];
}

/** A complete piece that is not verified yet. */
export interface ArrivedPiece {
  readonly piece: number;
  /** In shared memory, or `knownZeros`. */
  readonly bytes: Uint8Array;
}

export interface PieceToWrite {
  readonly piece: number;
  readonly bytes: SentBytes;
  /** Undefined if it has not been hashed yet. */
  readonly isRight: boolean | undefined;
  /** True if it need not stay in the page cache. */
  readonly isCold: boolean;
}

/** The reading thread. `seals` are those of the files that a call concerns. */
export interface ReadingCalls {
  openFiles(content: PassedContent): void;
  read(sha1: string, seals: SealRange, offset: number, into: Uint8Array): void;
  /** Returns which of these files have changed since they were sealed. */
  changed(sha1: string, seals: SealRange, indexes: readonly number[]): FileStates;
  /** Closes the files. The next read opens them again. */
  forgetFiles(sha1: string): void;
  closeFiles(sha1: string): void;
}

/** What a thread needs to find the files of a content. */
export interface ContentLocation extends Pick<ContentToOpen, 'sha1' | 'folder' | 'follows' | 'copies'> {
  /** With the paths that its files have on this disk. */
  readonly info: ContentInfo;
  /** `PartNames.shared`. Default: all files have their final names. */
  readonly parts?: Uint8Array;
}

/** The same in a message. */
export interface PassedContent extends Omit<ContentLocation, 'info'> {
  readonly info: PassedInfo;
}

/** What one check of each wanted file has shown. */
export interface FileSurvey {
  /** Indexes of the files that are not under their final names, and of those that are too long. */
  readonly missing: readonly number[];
  readonly longer: readonly number[];
  /** False if verifying the files would find nothing new. */
  readonly needsVerifying: boolean;
}

/**
 * Why a content is opened. With `share`, its torrent was just made from the files. With `get`, the user has asked for
 * its files. With `resume`, the peer continues by itself.
 */
export type Purpose = 'share' | 'get' | 'resume';

/** The files from which a torrent was just made. See `PieceStore.adopt` and `MadeTorrent`. */
export interface HashedFiles {
  readonly states: StateTable;
  readonly unreadPieces?: Uint8Array | undefined;
  readonly areCopies?: boolean | undefined;
}

/** A content to open, and how to save it. */
export interface ContentToOpen extends Omit<Content, 'savedAs' | 'renamed'> {
  /** Only `get` creates files for a content that was shared before. Default: `resume`. */
  readonly purpose?: Purpose | undefined;
  /** The user's name for its file or folder. Default: its former name or, for a new content, the torrent's. */
  readonly saveAs?: string | undefined;
  /** Always with `share`. With `get`, its files are a finished download under the name `saveAs`. */
  readonly hashed?: HashedFiles | undefined;
  /** True if another content has the same files under the name `saveAs`, which it then shares. */
  readonly isCrossSeed?: boolean | undefined;
  /** A trusted `ContentVersion.stored`. A new row has it from the start, or a crash could keep its publisher from updating it. */
  readonly version?: Uint8Array | undefined;
  readonly copies?: FileCopies | undefined;
  /** With `share`: the open version of the same path that it replaces, and whose rows it takes over. */
  readonly replaces?: string | undefined;

  /** See `PieceStoreOptions`. */
  readonly isSequential?: boolean | undefined;
  /** Replaces its stored manifest. */
  readonly manifest?: Uint8Array | undefined;
}

/** The existing pieces, as bitfields in wire format. */
export interface FoundPieces {
  /** True if the content is complete as it is, so that `claim` and `finish` have nothing to do now. */
  readonly isSettled: boolean;
  readonly have: Uint8Array;
  /** Pieces that must be hashed before they count. */
  readonly unverified: Uint8Array;
}

/** What has happened to the files since the last reply that had these fields. */
export interface FileChanges {
  /** The states in which files were verified or written. */
  readonly states: StateChanges;
  /**
   * Indexes of the files that another program had changed before a write. Their new states do not prove their pieces.
   */
  readonly edited: readonly number[];
}

export interface UserModifiedFile {
  readonly index: number;
  /** False if it was edited. */
  readonly isMissing: boolean;
  /** False if an earlier run or version has found it already. */
  readonly isNew: boolean;
}

/** What the user has moved, deleted or edited of a finished download. */
export interface UserModified {
  readonly files: readonly UserModifiedFile[];
  /** Pieces that are not downloaded. */
  readonly pieces: readonly number[];
}

export interface ClaimChoices {
  /** Allows replacing the user's files that are in the way, which include edited ones. */
  readonly overwrite?: boolean;
  /** False leaves a finished download as the user has made it. By default, its missing pieces are wanted again. */
  readonly isAsked?: boolean;
  /** Creates the links and empty folders that a finished folder has lost. */
  readonly restoresTree?: boolean;
}

export interface ClaimedFiles {
  /** Defined if the files are left to the user. */
  readonly userModified?: UserModified | undefined;
  /** Pieces that are lost with replaced files. */
  readonly lost: readonly number[];
}

export interface OpenedContent extends FoundPieces {
  /** `PartNames.shared`. */
  readonly parts: Uint8Array;
  /** The states in which its files were found. */
  readonly states: StateTable;
  readonly changes: FileChanges;
  /** The name of its file or folder. */
  readonly savedAs: string;
  readonly renamed: RenamedPaths;
  readonly follows: Content['follows'];
  /** As `saveNotCopied` last stored it. */
  readonly notCopied: readonly NotCopiedGroup[] | undefined;
  /** Files that the user does not want, as a bit field of their indexes. */
  readonly unwanted: Uint8Array;
  /** When it was added, Unix time in milliseconds; undefined if that is not recorded. */
  readonly added: number | undefined;
  readonly seeding: SeedingRecord;
  /** Whether the user shares it from their own files. */
  readonly isShared: boolean;
  readonly manifestHash: string | undefined;
  readonly version?: Uint8Array | undefined;
  /** See `earlierVersions`. Empty if nothing is missing. */
  readonly earlier: readonly string[];
}

/** A content that `Storage` has opened. */
export interface OpenContent
  extends Pick<
    OpenedContent,
    'savedAs' | 'renamed' | 'added' | 'isShared' | 'manifestHash' | 'version' | 'earlier' | 'isSettled'
  > {
  readonly notCopied?: OpenedContent['notCopied'];
  /** True if it has an `ExternalStorage`. */
  readonly isExternal?: boolean;
  /** Indexes of the files that the user does not want. */
  readonly unwanted: Bitfield;
  /** Undefined if a higher layer keeps the content. */
  readonly seeding?: SeedingRecord | undefined;
  /** Pieces that are present and verified, and pieces to hash. */
  readonly have: Bitfield;
  readonly unverified: Bitfield;
}

export interface FinishedContent {
  readonly changes: FileChanges;
  /** Pieces to hash again, because another program changed their files. */
  readonly changed: readonly number[];
  /** What this call could not apply of the manifest; undefined if there was nothing to apply. */
  readonly notCopied: readonly NotCopied[] | undefined;
}

/** An error from one of the store's threads, with the code of the original error (`FileError`, `StorageError`, ...). */
export class StoreError extends CodedError {
  override readonly name = 'StoreError';
  /** With CHUNKS_LOST: the pieces that must be downloaded again. */
  readonly pieces: readonly number[];
  /** See `InTheWayError`. */
  readonly paths: readonly string[] | undefined;
  /** True if it happened before the call that reports it. Its cause may be gone by now. */
  readonly isDeferred: boolean;

  constructor({ code = 'STORE_FAILED', message, pieces = [], paths, isDeferred = false }: StoreFailure) {
    super(code, message);
    this.pieces = pieces;
    this.paths = paths;
    this.isDeferred = isDeferred;
  }
}

interface StoreFailure {
  readonly code?: string;
  readonly message: string;
  readonly pieces?: readonly number[];
  readonly paths?: readonly string[] | undefined;
  readonly isDeferred?: boolean;
}

/** For `ThreadCalls`. */
export function toStoreError(
  error: StoreFailure = { code: 'STORE_CLOSED', message: 'the store is closed' },
): StoreError {
  return new StoreError(error);
}

export function notOpen(sha1: string): StoreError {
  return new StoreError({ code: 'NOT_OPEN', message: `the content ${sha1} is not open` });
}

/** What has become of complete files, by their indexes in the torrent. `bytes` is the length on the disk now. */
export type FileConditions = Map<
  number,
  { readonly state: 'untouched' | 'edited' | 'missing'; readonly bytes: number }
>;
