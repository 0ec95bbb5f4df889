import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { LazyMap, LazySet } from '../../../runtime/lazy-collections.ts';
import type { Bitfield } from '../../base/bitfield.ts';
import { isNumber } from '../../disk/file-identity.ts';
import { FileError, type FileIdentity, type FileLayer, type FilePath } from '../../disk/file-layer.ts';
import { areZeros } from '../../disk/holes.ts';
import {
  filledAs,
  formatRecord,
  GIVEN_BACK,
  type MadeRecord,
  madeAs,
  parseRecord,
  TOP_FOLDER,
} from '../base/made-record.ts';
import type { PartNames } from '../base/part-names.ts';
import { unlessFileError } from '../base/unless-file-error.ts';
import type { PeerDatabase } from '../database/database.ts';
import { differsOnlyInGaps, FileEvidence } from './file-evidence.ts';
import { WAS_EDITED } from './in-the-way.ts';
import { MadeRecords } from './made-records.ts';
import { originalsOf } from './originals.ts';
import { type FolderOwner, folderRecord, isRecordedFile, ownerOf, ownerOfFolder, recognized } from './owner.ts';
import { seededByOthers } from './seeded-files.ts';

export const NOT_OURS = 'already exists and is not part of this download';
const OTHER_DATA = 'already exists and has other data than this download';
/** Bytes of a sector. In a file that this peer did not create, fewer zeros between other bytes are data. */
const SHORTEST_FOUND_GAP = 512;

export interface OwnFilesOptions {
  readonly database: PeerDatabase;
  readonly files: FileLayer;
  readonly info: ContentInfo;
}

/**
 * Distinguishes files of a content that this peer may write from the user's files, which it never changes. It may write to
 *
 * - files that it created: MADE has the identity of each one, so that a replacement at the same path is not mistaken for it;
 * - partial downloads of another program, if enough of their bytes are correct. It only fills their gaps (`requireGap`);
 * - parts, whose temporary names show whose they are, unless a record says otherwise.
 *
 * Some disks, such as exFAT, identify files only by numbers that prove nothing (`isNumber`). There, a file stays the one that this peer
 * created for as long as its times are those that this peer saw last. Otherwise its bytes must prove it, and only its gaps are filled.
 */
export class OwnFiles {
  readonly #database: PeerDatabase;
  readonly #files: FileLayer;
  readonly #info: ContentInfo;
  readonly #sha1: string;
  readonly #names: PartNames;
  readonly #evidence: FileEvidence;
  readonly #isEdited: (index: number) => boolean;
  #records: MadeRecords | undefined;
  /** Indexes of files with a number as identity that changed after their pieces were hashed, so that these prove nothing. */
  readonly #stale = new LazySet<number>();
  /** True once a file was found to have a time of birth. */
  #hasBirthTimes = false;
  /** Indexes of files in `#made` whose identity is not in the database yet. */
  readonly #unsaved = new LazySet<number>();
  /** Identities of the user's files that have the name of a part and may be deleted, by file index. */
  readonly #givenUp = new LazyMap<number, string>();
  /** True if the content was shared from the user's own files, so that all of them belong to the user. */
  readonly isShared: boolean;
  /** False for a shared content, until the user asks for its files. If they are missing, their disk may not be mounted. */
  mayCreate: boolean;

  /**
   * @param have pieces that were verified
   * @param isEdited returns whether a file is known to have been changed by another program, not only by a run that was killed
   */
  constructor(
    { database, files, info }: OwnFilesOptions,
    names: PartNames,
    have: Bitfield,
    isEdited: (index: number) => boolean,
  ) {
    this.#database = database;
    this.#files = files;
    this.#info = info;
    this.#sha1 = formatInfoHash(info.infoHash);
    this.#names = names;
    this.#evidence = new FileEvidence(info, files, names, have);
    this.#isEdited = isEdited;
    this.isShared = database.saved(this.#sha1)?.isShared ?? false;
    this.mayCreate = !this.isShared;
  }

  /** By file index. They are read at their first use, which most versions of a followed folder never have. */
  get #made(): MadeRecords {
    if (this.#records) return this.#records;
    const records = new MadeRecords(this.#info.files.length);
    for (const [index, text] of this.#database.madeFiles(this.#sha1)) records.set(index, parseRecord(text));
    this.#records = records;
    return records;
  }

  /** Returns whether the content is a folder that does not exist, so that no file needs a stat. @throws {FileError} */
  isAbsent(): boolean {
    return this.#info.isFolder && this.#identify(TOP_FOLDER) === undefined;
  }

  /** Takes note of a part. The process may have been killed before it saved the record. */
  foundPart(index: number): void {
    if (!this.#made.has(index)) this.#made.set(index, madeAs(''));
  }

  /** Takes note that a part has its final name, and perhaps another number. */
  renamed(index: number): void {
    const identity = this.hasNumber(index) ? this.#identify(index)?.identity : undefined;
    if (identity !== undefined) this.#note(index, { ...this.#made.get(index)!, identity });
  }

  /** Returns whether a file is not known to have been created by this peer. */
  isFound(index: number): boolean {
    return (this.#record(index)?.origin ?? 'found') === 'found';
  }

  /** Returns the identity of the file that this peer created or completes; undefined if there is none. */
  identityOf(index: number): string | undefined {
    return this.#record(index)?.identity;
  }

  /** Returns whether the existing file is known to be the one that this peer created or completes. */
  isMade(index: number): boolean {
    return this.#record(index) !== undefined && this.#isRecorded(index, this.#identify(index));
  }

  /** Returns whether the identity of a file is only a number. The caller must then report each change of it to `changed`. */
  hasNumber(index: number): boolean {
    return isNumber(this.#made.get(index)?.identity ?? '');
  }

  /**
   * Inspects a file when its content is opened. Its number may have changed since the last run, so its times count instead.
   * @param isUntouched whether they are the ones that were last recorded
   */
  recognize(index: number, isUntouched: boolean): void {
    const record = this.#record(index);
    if (!record || (this.#hasBirthTimes && !isNumber(record.identity))) return;
    const identity = this.#identify(index)?.identity;
    if (identity !== undefined && !isNumber(identity)) this.#hasBirthTimes = true;
    const now = recognized(record, identity, isUntouched);
    if (now !== record) this.#note(index, now);
  }

  /** Takes note that the state of a file changed while its content was open. @param hasSameTimes true if only its number did */
  changed(index: number, hasSameTimes: boolean): void {
    if (!this.hasNumber(index)) return;
    const record = this.#made.get(index)!;
    this.#stale.add(index);
    const there = hasSameTimes ? this.#identify(index) : undefined;
    // Times are too coarse on such disks to rule out another file, so only gaps are filled in both cases.
    this.#note(index, there ? filledAs(there.identity, record, record.isUnproven) : { ...record, isUnproven: true });
  }

  /** Takes note that all pieces of the changed files will be hashed again before they count. */
  hashedAgain(): void {
    this.#stale.clear();
  }

  /**
   * Returns the indexes of the files that are this peer's. Files that now lie behind a link are not among them.
   * @param isEdited returns whether another program has changed a file
   * @param leaving see `originalsOf`
   */
  deletable(isEdited: (index: number) => boolean, leaving: readonly string[]): number[] {
    const isOriginal = originalsOf(this.#database, this.#sha1, leaving);
    const isCreated = (index: number) => unlessFileError(() => this.isCreated(index, isEdited));
    const isSeeded = seededByOthers(this.#database, this.#sha1, leaving);
    const isKept = (index: number) => {
      if (this.#names.isPart(index)) return false;
      const path = this.#path(index);
      return isOriginal(path, this.identityOf(index) ?? '') || isSeeded?.(path, this.#info.files.lengthOf(index));
    };
    return this.#info.files.where((index) => isCreated(index) && !isKept(index));
  }

  /** Records that this peer created all existing files: they are copies of what the user uploaded. @throws {FileError} */
  areCopies(): void {
    const { files, isFolder } = this.#info;
    const indexes = files.where((index) => files.isStored(index));
    for (const index of isFolder ? [TOP_FOLDER, ...indexes] : indexes) this.#noteAsMade(index);
    this.save();
  }

  /**
   * Deletes files, and then their folders if these are empty and this peer created the top one.
   * @throws {FileError}
   */
  delete(indexes: readonly number[]): void {
    const isOwnFolder = this.#info.isFolder && this.folderOwner() === 'peer';
    const folders = new Map<string, FilePath>();
    for (const index of indexes) {
      const path = this.#path(index);
      this.#files.remove(path);
      for (let depth = path.length - 1; depth > 0; depth--) {
        const folder = path.slice(0, depth);
        folders.set(folder.join('/'), folder);
      }
    }
    if (!isOwnFolder) return;
    // A folder is empty only once those inside it are gone.
    for (const path of [...folders.values()].sort((a, b) => b.length - a.length)) this.#files.removeFolder(path);
  }

  /**
   * Checks a path right before it is written to. Deletes a part that the user allowed to be replaced.
   * @param overwrite the user allows replacing the existing part. Only its wrong pieces will be replaced
   * @returns the existing file that may be written to; undefined if there is none
   * @throws {FileError} FILE_EXISTS if the file must not be changed
   */
  require(index: number, overwrite = false): FileIdentity | undefined {
    const there = this.#identify(index);
    if (!there) return undefined;
    if (this.#givenUp.get(index) === there.identity) {
      this.#files.remove(this.#path(index));
      return undefined;
    }
    const obstacle = this.#obstacle(index, there, overwrite);
    if (obstacle !== undefined) throw this.#exists(index, obstacle);
    if (overwrite) this.#noteAsMade(index);
    else if (!this.#isRecorded(index, there) && !this.#stale.has(index)) {
      const record = this.#made.get(index);
      this.#note(index, filledAs(there.identity, record?.isUnproven ? record : undefined));
    }
    return there;
  }

  /**
   * Checks that writing to a file that may not be ours only fills gaps: each byte there is zero or stays the same. `survey` can
   * miss an edit, for example in a piece that also needs bytes of a missing file.
   * @param isWanted as for `survey`
   * @param isGuarded see `FileEdits.isGuarded`. If such a file fails the check, it is the user's from then on
   * @throws {FileError} FILE_EXISTS or FOLDER_EXISTS
   */
  requireGap(index: number, offset: number, bytes: Uint8Array, isWanted: boolean, isGuarded: boolean): void {
    if (!isGuarded && (!this.#made.has(index) || this.#isWrittenFreely(index))) return;
    const there = new Uint8Array(bytes.length);
    this.#files.read(this.#path(index), offset, there);
    const shortestGap = this.isFound(index) ? SHORTEST_FOUND_GAP : 1;
    if (areZeros(there) || differsOnlyInGaps(there, bytes, shortestGap)) return;
    if (this.#isWrittenFreely(index)) this.giveBack(index);
    throw this.otherDataError(index, isWanted);
  }

  /** Returns the error for a file of the user that differs from an arriving piece. */
  otherDataError(index: number, isWanted: boolean): FileError {
    return isWanted ? this.#exists(index, OTHER_DATA) : this.#notChosen(index);
  }

  /** Returns the error for a file that `FileEdits.isProtected`. */
  editError(index: number, isWanted: boolean): FileError {
    return isWanted ? this.#exists(index, WAS_EDITED) : this.#notChosen(index);
  }

  /**
   * Checks a path that will be written to later.
   * @param overwrite the user allows replacing the existing file; the caller must then write to a part instead
   * @param isWanted false for a file that the user did not choose. It is never replaced, because most of the new file would be empty
   * @param admitCopy is asked about a file that would be in the way; see `PossibleCopies.admit`
   * @throws {FileError} as `require`; FOLDER_EXISTS if the file must not be replaced
   */
  survey(
    index: number,
    overwrite: boolean,
    isWanted: boolean,
    admitCopy: () => boolean,
  ): 'free' | 'ours' | 'given up' | 'possible copy' {
    if (this.isGivenUp(index)) return 'given up';
    const isPart = this.#names.isPart(index);
    try {
      const there = this.require(index, overwrite && isPart);
      if (!there) return 'free';
      // Filling the gaps of a file is not enough if the user wants it replaced.
      return overwrite && !isPart && there.bytes > 0 && !this.#isWrittenFreely(index) ? 'given up' : 'ours';
    } catch (error) {
      const there = error instanceof FileError && error.code === 'FILE_EXISTS' ? this.#identify(index) : undefined;
      if (there && !overwrite && admitCopy()) return 'possible copy';
      if (there && !isWanted) throw this.#notChosen(index);
      if (!overwrite || !there) throw error;
      if (isPart) this.#givenUp.set(index, there.identity);
      return 'given up';
    }
  }

  /** Returns whether a file has bytes where its pieces are missing, so that completing it would replace them. */
  hasForeignData(index: number): boolean {
    return this.#evidence.hasOtherData(index, true);
  }

  /** From now on, treats a file that another program changed as the user's. */
  giveBack(index: number): void {
    if (!this.#made.has(index)) return;
    this.#note(index, undefined);
    // A part without a record would count as ours again.
    if (this.#names.isPart(index)) this.#note(index, GIVEN_BACK);
    this.save();
  }

  /** Withdraws the permission to replace the user's file. */
  keep(index: number): void {
    this.#givenUp.delete(index);
  }

  isGivenUp(index: number): boolean {
    const identity = this.#givenUp.get(index);
    return identity !== undefined && identity === this.#identify(index)?.identity;
  }

  /**
   * Creates files at paths that were free.
   * @param make creates a file and returns its identity; undefined if the path exists
   * @throws {FileError} FILE_EXISTS if another program has created a file there meanwhile
   */
  create(indexes: readonly number[], make: (index: number) => string | undefined): void {
    const top = this.#info.isFolder && !this.#identify(TOP_FOLDER) ? [TOP_FOLDER] : [];
    // Record them first. Then a file is known to be ours even if the process is killed right after creating it.
    const needsRecord = (index: number) =>
      !this.#names.isPart(index) || this.#made.has(index) || this.#unsaved.has(index);
    const expected = [...top, ...indexes.filter(needsRecord)];
    if (expected.length > 0) this.#database.expectFiles(this.#sha1, expected);
    for (const index of [...top, ...indexes]) this.#made.set(index, madeAs(''));
    for (const index of indexes) {
      const identity = make(index);
      this.#stale.delete(index);
      this.#note(index, identity === undefined ? undefined : madeAs(identity));
      if (identity !== undefined) continue;
      this.save();
      throw this.#exists(index, NOT_OURS);
    }
    for (const index of top) this.#noteAsMade(index);
  }

  /**
   * Refuses to add hidden files to a folder in which the user had anything but a copy of this content. They can change what programs do (`.git/hooks`,
   * `.envrc`).
   * @param isSurveyed returns whether a file was found not to be in the way
   * @param unverified one of the `PossibleCopies`, if there are any
   * @throws {FileError} FOLDER_EXISTS; FILE_EXISTS if the folder may be a copy
   */
  requireOwnFolder(missing: readonly number[], isSurveyed: (index: number) => boolean, unverified?: number): void {
    const there = this.#info.isFolder && this.folderOwner() === 'user' && this.#identify(TOP_FOLDER);
    if (!there) return;
    const top = this.#path(TOP_FOLDER);
    const parts = new Map(this.#names.parts.map((index) => [this.#path(index).join('/'), index]));
    const has = (path: string) => {
      const index = parts.get(path) ?? this.#info.files.indexOf(path);
      return index !== undefined && isSurveyed(index) && this.#names.isPart(index) === parts.has(path);
    };
    const owner = this.#files.isUnused(top) ? 'lent' : this.#files.hasOnly(top, { has }) ? 'copied' : undefined;
    // A stranger may know the names and lengths of the user's files, so these do not show that the folder is a copy.
    if (owner && unverified === undefined) {
      this.#note(TOP_FOLDER, folderRecord(owner, there.identity));
      this.save();
      return;
    }
    const paths = missing.values().map((index) => this.#info.files.pathOf(index));
    const hidden = paths.find((path) => path.some((name, depth) => depth > 0 && name.startsWith('.')));
    if (!hidden) return;
    if (owner && unverified !== undefined) {
      const why = `already exists, and cannot be verified before hidden files such as ${hidden.join('/')} are written`;
      throw this.#exists(unverified, why);
    }
    const name = hidden[0];
    throw new FileError(
      'FOLDER_EXISTS',
      name,
      `${name} already exists, and hidden files such as ${hidden.join('/')} are only written to a folder that was new or empty; move it away`,
    );
  }

  /** Saves the identities of new files in the database. */
  save(): void {
    if (this.#unsaved.size === 0) return;
    this.#database.change(this.#sha1, {
      made: [...this.#unsaved].map((index) => {
        const record = this.#made.get(index);
        return [index, record && formatRecord(record)] as const;
      }),
    });
    this.#unsaved.clear();
  }

  #record(index: number): MadeRecord | undefined {
    const record = this.#made.get(index);
    if (record?.identity !== '') return record;
    // The process was killed, or the disk was full, while it created this file.
    const there = this.#identify(index);
    const isNew = there && (index === TOP_FOLDER || this.#hasNewLength(index, there.bytes));
    const isUnproven = isNew && index !== TOP_FOLDER && there.bytes > 0 && isNumber(there.identity);
    this.#note(index, isNew ? { ...madeAs(there.identity), isUnproven: isUnproven === true } : undefined);
    return this.#made.get(index);
  }

  /** Returns whether more than the gaps of a file may be written. */
  #isWrittenFreely(index: number): boolean {
    const record = this.#made.get(index);
    return record?.origin === 'made' && !record.isUnproven;
  }

  /** Returns whether an existing file is known to be the one in the record. */
  #isRecorded(index: number, there: FileIdentity | undefined): boolean {
    const record = this.#record(index);
    return !!record && !!there && isRecordedFile(record, there.identity, this.#info.files.lengthOf(index) === 0);
  }

  /** Returns whether a file is this peer's (`ownerOf`). @param isEdited by default, the caller checks for edits itself */
  isCreated(index: number, isEdited = (_: number) => false): boolean {
    const there = this.isFound(index) ? undefined : this.#identify(index);
    if (!there) return false;
    const length = this.#info.files.lengthOf(index);
    const isUntouched = !isEdited(index);
    const isBegunPart = () => this.#names.isPart(index) && this.#hasNewLength(index, there.bytes);
    const isVerified = () => !this.#stale.has(index) && this.#evidence.unknownParts(index).next().done === true;
    const owner = ownerOf({
      record: this.#record(index),
      identity: there.identity,
      isEmpty: length === 0,
      hasLength: there.bytes === length || isBegunPart(),
      isUntouched,
      hasOnlyPublishedBytes: () =>
        isUntouched && (there.bytes === length ? isVerified() : this.#isRecorded(index, there)),
    });
    return owner === 'peer';
  }

  folderOwner(): FolderOwner {
    const record = this.#record(TOP_FOLDER);
    const there = record && this.#identify(TOP_FOLDER);
    if (!there) return 'user';
    return ownerOfFolder(record, there.identity, () => {
      const hasFile = this.#info.files.some((index) => {
        if (this.#info.files.lengthOf(index) === 0) return false;
        const isResumed = this.#made.get(index)?.origin === 'resumed' && this.isMade(index);
        return (isResumed && this.#evidence.isBegun(index)) || this.isCreated(index);
      });
      // Otherwise the first file that this peer creates in the user's folder would make that folder its own.
      if (!hasFile) this.#note(TOP_FOLDER, undefined);
      return hasFile;
    });
  }

  /** Returns why an existing file must not be written to; undefined if it may be. */
  #obstacle(index: number, there: FileIdentity, overwrite: boolean): string | undefined {
    const length = this.#info.files.lengthOf(index);
    const isMade = this.#isRecorded(index, there);
    // The content writes nothing to an empty file, so it does no harm if the user has filled it.
    if (length === 0 && isMade) return undefined;
    if (there.bytes > length) return "already exists and is larger than the torrent's file";
    if (this.isShared && !this.#names.isPart(index)) {
      // A piece that spans several files does not show which of them differs.
      return `${this.#info.isFolder ? 'or a file beside it ' : ''}was changed since this peer began to share it`;
    }
    const isOurs = isMade ? this.#isAsMade(index, there.bytes) : length === 0 || this.#isPartial(index, there);
    if (!isOurs) return NOT_OURS;
    const mayDiffer = !isMade && !overwrite && !this.#isCutOff(index, there.bytes);
    if (mayDiffer && this.#evidence.hasOtherData(index, false)) return OTHER_DATA;
    return there.links > 1
      ? 'has a second name on this disk (a hard link), so writing to it would change both'
      : undefined;
  }

  /** Detects edits by the file's length, which most edits of a short text change. */
  #isAsMade(index: number, bytes: number): boolean {
    return this.#hasNewLength(index, bytes) || this.#evidence.hasPiece(index);
  }

  /** After a crash or with a full disk, a new file may be empty. */
  #hasNewLength(index: number, bytes: number): boolean {
    return bytes === 0 || bytes === this.#info.files.lengthOf(index) || this.#isCutOff(index, bytes);
  }

  /** A small part is written in one go, without setting its length first. A crash may then end it anywhere. */
  #isCutOff(index: number, bytes: number): boolean {
    const length = this.#info.files.lengthOf(index);
    return bytes < length && length <= this.#info.pieceLength && this.#names.isPart(index) && !this.#isEdited(index);
  }

  /** Returns whether a file that its identity does not vouch for is a partial download, of this peer or of another program. */
  #isPartial(index: number, { identity, bytes }: FileIdentity): boolean {
    const record = this.#record(index);
    const length = this.#info.files.lengthOf(index);
    if (record && this.#stale.has(index)) return record.identity === identity && bytes === length;
    if (this.#evidence.isBegun(index)) return true;
    if (!record?.isUnproven || record.origin === 'found') return false;
    // This peer created a file here, so less proof is needed: the file must look as this peer may have left it.
    const wholeUnknown = (limit: number) =>
      this.#evidence.unknownParts(index).filter(Boolean).take(limit).toArray().length;
    if (this.#isEdited(index)) return bytes === length && this.#evidence.hasPiece(index) && wholeUnknown(1) === 0;
    // A run that was killed may have written none of its pieces, and a part of one.
    return bytes === 0 || this.#isCutOff(index, bytes) || (bytes === length && wholeUnknown(2) <= 1);
  }

  #note(index: number, record: MadeRecord | undefined): void {
    if (record === undefined) {
      this.#made.delete(index);
      this.#stale.delete(index);
    } else this.#made.set(index, record);
    this.#unsaved.add(index);
  }

  #noteAsMade(index: number): void {
    const there = this.#identify(index);
    this.#stale.delete(index);
    this.#note(index, there && madeAs(there.identity));
  }

  #identify(index: number): FileIdentity | undefined {
    return this.#files.identify(this.#path(index), index === TOP_FOLDER ? 'folder' : 'file');
  }

  #path(index: number): FilePath {
    return index === TOP_FOLDER ? [this.#info.files.top] : this.#names.path(index);
  }

  #notChosen(index: number): FileError {
    const name = this.#path(index).join('/');
    const why = 'already exists, and a file that you chose shares a piece with it, which would overwrite a part of it';
    return new FileError('FOLDER_EXISTS', name, `${name} ${why}; move it away`);
  }

  #exists(index: number, why: string): FileError {
    const name = this.#path(index).join('/');
    const advice = this.isShared ? 'share or send it again' : 'move it away';
    return new FileError('FILE_EXISTS', name, `${name} ${why}; ${advice}`);
  }
}
