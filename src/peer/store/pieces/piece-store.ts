import { isEmptyFile, piecesOf } from '../../../bittorrent/content-layout.ts';
import { commonFiles } from '../../../bittorrent/files/compare-tables.ts';
import { filterRuns } from '../../../bittorrent/files/file-runs.ts';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { wantedPieces } from '../../base/file-choice.ts';
import { type FileLayer, type FilePath, timesOf } from '../../disk/file-layer.ts';
import { haveSameState, type StateTable, statesOfRuns } from '../../disk/state-table.ts';
import type { NotCopied } from '../../disk/tree/tree.ts';
import { readContent, readerOf } from '../base/content-reader.ts';
import { USER_MODIFIED } from '../base/file-stamp.ts';
import { PartNames } from '../base/part-names.ts';
import type { FileStates } from '../base/sealed-files.ts';
import type { PeerDatabase } from '../database/database.ts';
import { PieceRows } from '../database/piece-rows.ts';
import type { FileChanges, FileConditions, FileSurvey, Purpose, UserModified } from '../messages/storage-messages.ts';
import { FileEdits } from '../ownership/file-edits.ts';
import { FinalNames } from '../ownership/final-names.ts';
import { OwnFiles } from '../ownership/own-files.ts';
import type { FolderOwner } from '../ownership/owner.ts';
import { PossibleCopies } from '../ownership/possible-copies.ts';
import { VerifiedFiles } from '../ownership/verified-files.ts';
import { replaceFiles, surveyFiles } from './claim-files.ts';
import { endGroup, endGroupInBackground } from './end-group.ts';
import { type AppliedSoFar, applyAttributes, beginAttributes, finishFiles, isComplete } from './finish-files.ts';
import { ModesAndTimes } from './modes-and-times.ts';
import { PieceWriter, type StoreParts } from './piece-writer.ts';
import type { SourceAttributes } from './source-attributes.ts';
import { surveyWanted } from './survey-wanted.ts';
import { fileConditions, findUserModified, readUntouched } from './user-modified-files.ts';

/** Rows are written for a group of pieces of this size. A crash loses the open group, and one that is being synced. */
export const GROUP_BYTES = 32 * 1024 * 1024;

export interface PieceStoreOptions {
  readonly database: PeerDatabase;
  readonly files: FileLayer;
  readonly info: ContentInfo;
  /** Default: `resume`. */
  readonly purpose?: Purpose | undefined;
  /** Gives wanted files their final names from the start, so that other programs can read them while they arrive. */
  readonly isSequential?: boolean | undefined;
  /**
   * The states of whole, durable and verified files that were seen a moment ago, and that FILE has already. Opening
   * does not inspect these files. If one has changed since, its first use shows that, as for any later edit.
   * The store keeps this table, and changes it.
   */
  readonly carried?: StateTable | undefined;

  /** Default: GROUP_BYTES. */
  readonly groupBytes?: number;
}

/**
 * The pieces of one content, in its files and in the table CHUNK. Every row is true: its bytes are on the disk, even if
 * the process crashes or the power fails at any moment. This order guarantees it:
 *
 * 1. Verify a piece in memory, then write it to its files, which have temporary names.
 * 2. At the end of a group, sync its files, then write all rows of the group in one transaction.
 * 3. Then give the complete files their final names.
 * 4. Before truncating or extending a file, or overwriting a piece, delete the rows that depend on it.
 *
 * The store never writes to the user's files (`OwnFiles`): `claim` finds them before the download starts, and `PieceWriter`
 * checks again.
 *
 * On opening, it trusts the rows of files that have not changed since they were verified (`VerifiedFiles`). Unverified
 * pieces stay in TAIL, and out of `have`, until they are hashed (`checked`). These are the last group after an unclean
 * stop, pieces of files that another program changed and, if the content has no rows yet, pieces of files that already
 * existed.
 */
export class PieceStore {
  /** Pieces that are written and verified, including those of the open group. */
  readonly have: Bitfield;
  /** Pieces that must be hashed before they count. */
  readonly unverified: Bitfield;
  readonly names: PartNames;
  /** Takes the arriving pieces. Its caller must end the group whenever `isGroupFull`. */
  readonly writer: PieceWriter;
  readonly #database: PeerDatabase;
  readonly #sha1: string;
  readonly #groupBytes: number;
  readonly #parts: StoreParts;
  /** Indexes of the files that the user does not want. */
  #unwanted: Bitfield;
  /** Indexes of the files that were inspected when it was opened, because they were not carried. */
  readonly #inspected: Bitfield;
  /** True once `carry` has given its entries in FILE to another version. */
  #hasCarried = false;
  #closed = false;

  /**
   * Opens a content that is in the database already (`saveContent`). Does not write to its files.
   * @throws {StorageError} {@link FileError}
   */
  static open(options: PieceStoreOptions): PieceStore {
    const store = new PieceStore(options);
    store.#begin(options.purpose ?? 'resume');
    return store;
  }

  private constructor(options: PieceStoreOptions) {
    const { database, files, info, isSequential = false } = options;
    this.#database = database;
    this.#sha1 = formatInfoHash(info.infoHash);
    this.#groupBytes = options.groupBytes ?? GROUP_BYTES;
    const unwanted = database.unwanted(this.#sha1);
    this.#unwanted = unwanted ? Bitfield.fromWire(unwanted, info.files.length) : new Bitfield(info.files.length);
    this.#inspected = new Bitfield(info.files.length);
    const names = new PartNames(info.files, this.#sha1);
    const verified = new VerifiedFiles(info.files, files, names, options.carried);
    const rows: PieceRows = new PieceRows(database, info, (write) => {
      // Save first what the former states have shown about the owners of the files.
      own.save();
      verified.save(write);
    });
    const own = new OwnFiles({ database, files, info }, names, rows.have, (index) => verified.isEdited(index));
    if (options.purpose === 'get') own.mayCreate = true;
    const known = { info, files, names, rows, own, verified };
    const edits = new FileEdits(known);
    const finalNames = new FinalNames(known);
    const possibleCopies = new PossibleCopies(known, edits);
    const attributes = new ModesAndTimes({ ...known, edits });
    const isWanted = (index: number) => !this.#unwanted.has(index);
    this.#parts = { ...known, edits, finalNames, possibleCopies, attributes, isSequential, isWanted };
    this.writer = new PieceWriter(this.#parts);
    this.have = rows.have;
    this.unverified = rows.unverified;
    this.names = names;
  }

  /**
   * Indexes of the files that the user does not want. They are created only if a piece of a wanted file reaches into
   * them.
   */
  get unwanted(): Bitfield {
    return this.#unwanted;
  }

  /** Records which files the user does not want. @throws {StorageError} */
  choose(unwanted: Bitfield): void {
    this.#database.saveUnwanted(this.#sha1, unwanted.bytes);
    this.#unwanted = unwanted;
    for (const index of unwanted) {
      this.#parts.own.keep(index);
      this.#parts.finalNames.keep(index);
    }
  }

  /** True if all pieces are durable, and there is no edit to judge, no part to rename and no empty file to create. */
  get isSettled(): boolean {
    const { info, rows, own, edits } = this.#parts;
    const hasEmptyFiles = own.mayCreate && info.files.some((index) => isEmptyFile(info, index));
    return this.have.isFull && rows.saved.isFull && edits.isEmpty && !hasEmptyFiles && this.names.parts.length === 0;
  }

  /** True if a wanted file must still be written or renamed. */
  get isUnfinished(): boolean {
    const isMissing = (piece: number) => !this.have.has(piece);
    return this.names.parts.some(this.#parts.isWanted) || Iterator.from(this.#wanted).some(isMissing);
  }

  /** See `findUserModified`. Unless this is undefined, the download needs no `claim`. */
  userModified(): UserModified | undefined {
    return findUserModified(this.#parts, this.#wanted);
  }

  /** @throws {FileError} */
  get folderOwner(): FolderOwner {
    return this.#parts.own.folderOwner();
  }

  /** Bytes in the open group. */
  get groupBytes(): number {
    return this.#parts.rows.groupBytes;
  }

  get isGroupFull(): boolean {
    return this.groupBytes >= this.#groupBytes;
  }

  /**
   * From now on until `finish`, gives files the modes and times of a manifest when they are complete.
   * @param source is called only while there is something to do
   * @param applied if it is `nothing`, call `applyAttributes` for the files that are complete already
   */
  useAttributes(source: () => SourceAttributes, applied: AppliedSoFar): void {
    beginAttributes(this.#parts, source, applied);
  }

  /** Gives the existing files their attributes now, durably. No piece may be unverified. @throws {FileError} */
  applyAttributes(): void {
    applyAttributes(this.#parts);
  }

  /**
   * Checks that all missing pieces may be written. Call it before the download starts, once no piece is unverified.
   * Changes nothing if a file is in the way. `PossibleCopies` are judged later, by `PieceWriter`.
   * @param overwrite allows replacing the user's files, which include edited ones. Each one stays until its
   *   replacement is complete, and its correct pieces are copied
   * @returns pieces that are lost with the replaced files
   * @throws {FileError} as `surveyFiles`; {@link LostPiecesError}
   */
  claim(overwrite = false): number[] {
    const { own, edits, finalNames, isSequential, isWanted } = this.#parts;
    // The user may still restore a shared file that was changed. It is in the way only once a piece for it arrives.
    if (own.isShared && !overwrite) return [];
    const { ours, replaced, dropped } = surveyFiles(this.#parts, this.#wanted, overwrite);
    edits.unfinish();
    if (overwrite) own.mayCreate = true;
    const lost = replaceFiles(this.#parts, this.writer, replaced, dropped);
    for (const index of ours) {
      if (overwrite && isWanted(index)) edits.forget(index);
      edits.overrule(index);
      this.writer.makeReady(index);
      const isNamedNow = isSequential && isWanted(index) && this.names.isPart(index) && !finalNames.isGivenUp(index);
      if (isNamedNow && finalNames.databaseWith(index).length === 0 && !edits.inspect(index)) finalNames.take(index);
    }
    if (this.isGroupFull) this.flush();
    return lost;
  }

  /**
   * Records the result of hashing a piece on disk.
   * @returns true if the piece counts: its hash matches, and its files are not too long
   * @throws {LostPiecesError} {@link FileError}
   */
  checked(piece: number, isRight: boolean): boolean {
    const { rows, edits } = this.#parts;
    if (this.have.has(piece)) return true;
    this.unverified.remove(piece);
    if (isRight && this.writer.count(piece)) {
      if (this.isGroupFull) this.flush();
      return true;
    }
    if (!rows.saved.has(piece)) return false;
    edits.lostPiece(Array.from(this.writer.spansOf(piece), ({ file }) => file));
    rows.drop([piece]);
    return false;
  }

  /** Marks all pieces as unverified for a re-check. The caller then calls `checked` for each. */
  markAllUnverified(): void {
    const { info, files, rows, verified, edits, finalNames } = this.#parts;
    // An open file may have been deleted and replaced.
    files.close();
    for (const piece of this.have) this.writer.forgetPiece(piece);
    for (let index = 0; index < info.files.length; index++) this.writer.forgetFile(index);
    edits.beginRecheck();
    rows.markAllUnverified();
    for (const index of verified.indexes) finalNames.locate(index);
    rows.saveStamps();
  }

  /**
   * Trusts files that were hashed a moment ago to create the torrent. Files changed since then stay unverified.
   * @param hashed their states before they were hashed
   * @param areCopies true if this peer created the files, from an upload or a URL
   * @throws {FileError} {@link LostPiecesError}
   */
  adopt(hashed: StateTable, areCopies = false): void {
    const { info, rows, own, verified } = this.#parts;
    if (areCopies) own.areCopies();
    const unchanged: number[] = [];
    const changed = new Set<number>();
    for (const index of this.#inspected) {
      if (verified.isAsIn(hashed, index)) unchanged.push(index);
      else for (const piece of piecesOf(info, index)) changed.add(piece);
    }
    for (const piece of [...this.unverified]) {
      if (changed.has(piece)) continue;
      this.unverified.remove(piece);
      rows.join(piece);
    }
    endGroup(this.#parts, this.writer, unchanged);
  }

  /** Returns the states of the files that are verified and durable. It may be called after `close`. */
  provenStates(): StateTable {
    const { info, rows, verified } = this.#parts;
    const unproven = new Set(this.names.parts);
    for (let piece = 0; piece < info.pieceCount; piece++) {
      if (this.have.has(piece) && rows.saved.has(piece)) continue;
      for (const { file } of this.writer.spansOf(piece)) unproven.add(file);
    }
    return verified.proven(unproven);
  }

  /** Indexes of the files that another program has changed; undefined unless the download is finished. */
  get edited(): number[] | undefined {
    const { verified } = this.#parts;
    return verified.isFinished ? verified.edited : undefined;
  }

  /**
   * Passes on to the next version of a shared path the files that this one has verified in the same states. Their
   * entries move along, so this one would be hashed again if it were ever opened again.
   * @returns its `PieceStoreOptions.carried`; undefined if a version that has failed since has taken the entries
   */
  carry(next: ContentInfo, hashed: StateTable): StateTable | undefined {
    if (this.#hasCarried) return undefined;
    this.#hasCarried = true;
    const sha1 = formatInfoHash(next.infoHash);
    const proven = this.provenStates();
    const common = commonFiles(this.#parts.info.files, next.files);
    const runs = filterRuns(common, (from, to) => haveSameState(proven, from, hashed, to));
    this.#database.together(() => {
      this.#database.passEntries(this.#sha1, sha1, runs, next.files.length);
      this.#database.removeMade(sha1);
    });
    return statesOfRuns(proven, runs, next.files.length);
  }

  /** Reads bytes of the content. Pad files read as zeros. @throws {FileError} */
  read(offset: number, into: Uint8Array): void {
    readContent(this.#parts.info.files, readerOf(this.#parts.files, this.names), offset, into);
  }

  /** See `surveyWanted`. */
  survey(folder: string): FileSurvey {
    return surveyWanted(this.#parts, folder);
  }

  /** See `fileConditions`. */
  fileConditions(indexes: readonly number[], isShared: boolean): FileConditions {
    return fileConditions(this.#parts, indexes, isShared);
  }

  /** See `readUntouched`. */
  readUntouched(offset: number, into: Uint8Array): boolean {
    return readUntouched(this.#parts, offset, into);
  }

  /**
   * Creates the empty files, which belong to no piece. Leaves existing files alone, even if the user has written to
   * them.
   * @param userModified these files stay away
   * @throws {FileError}
   */
  makeEmptyFiles(userModified?: UserModified): void {
    const { info, files, own, isWanted } = this.#parts;
    if (!own.mayCreate) return;
    const modified = new Set(userModified?.files.map(({ index }) => index));
    const missing = info.files.where((index) => {
      const isDue = isEmptyFile(info, index) && isWanted(index) && !modified.has(index);
      return isDue && files.length(this.names.path(index)) === undefined;
    });
    if (missing.length === 0) return;
    this.writer.create(missing);
    own.save();
    files.sync(missing.map((index) => this.names.path(index)));
  }

  /**
   * Gives all complete files their attributes and their final names, durably. Call it after `flush`, once no piece is
   * unverified.
   * @returns the attributes that the disk did not keep
   * @throws {FileError} FILE_EXISTS if the user has a file under the name of a wanted one
   */
  finish(): NotCopied[] {
    const notCopied = finishFiles(this.#parts);
    this.#parts.verified.isFinished = !this.#parts.own.isShared;
    return notCopied;
  }

  /**
   * Marks pieces as unverified if another program changed their files since they were verified.
   * @param indexes of the files to inspect. Default: all
   * @returns these pieces
   * @throws {FileError}
   */
  markChanged(indexes: readonly number[] = this.#parts.verified.indexes): number[] {
    const { info, files, rows, verified, edits } = this.#parts;
    const changed = edits.suspectChanged(indexes);
    // The user may have undone an edit, so the lost pieces of these files are hashed too.
    const ofTaken = verified.isFinished ? changed.flatMap((index) => piecesOf(info, index)) : [];
    const pieces = [...new Set([...rows.markSuspects(), ...ofTaken])];
    if (pieces.length === 0) return pieces;
    // The path may now lead to another file than the open one.
    files.close();
    for (const piece of pieces) for (const { file } of this.writer.spansOf(piece)) this.writer.forgetFile(file);
    for (const index of changed) verified.note(index);
    // An existing neighbour keeps its state. It may have an edit that nobody has looked for yet.
    for (const index of verified.indexes) {
      if (!this.writer.isWhole(index) && !verified.stateOf(index)) verified.note(index);
    }
    return pieces;
  }

  /** Trusts changed files in these states, because uploads hashed them again and found them correct. */
  verified(states: FileStates): void {
    // A path may now lead to another file than the open one.
    this.#parts.files.close();
    this.#parts.edits.accept(states);
    this.#parts.rows.saveStamps();
  }

  /**
   * Returns the indexes of the files that may be deleted with the content: those that this peer created, and nobody
   * changed since.
   * @param leaving the sha1s of shares that are removed with it, and so need its files no longer
   * @throws {FileError}
   */
  deletable(leaving: readonly string[] = []): number[] {
    return this.#parts.own.deletable((index) => this.mayBeEdited(index), leaving);
  }

  /** Returns whether another program has changed a file, unless its pieces were found right since. @throws {FileError} */
  mayBeEdited(index: number): boolean {
    const { verified, edits } = this.#parts;
    return verified.wasChanged(index) || (edits.has(index) && !isComplete(this.#parts, index));
  }

  /** Returns where a file is now, and whether that is the name of a part. */
  locate(index: number): { readonly path: FilePath; readonly isPart: boolean } {
    const { names } = this.#parts;
    return { path: names.path(index), isPart: names.isPart(index) };
  }

  /** Deletes these files, under the names that they have now. The content must then be removed. @throws {FileError} */
  deleteFiles(indexes: readonly number[] = this.deletable()): void {
    this.#parts.own.delete(indexes);
  }

  /** Returns the states that were found on opening, which `takeChanges` would otherwise have. */
  takeStates(): StateTable {
    return this.#parts.verified.takeAll();
  }

  /** Returns what threads that read the files must learn since the last call. */
  takeChanges(): FileChanges {
    return this.#parts.edits.takeChanges();
  }

  /**
   * Ends the group: syncs its files, writes its rows, and renames the files that are complete.
   * @throws {LostPiecesError} if that fails; the store then no longer counts the pieces of the group
   */
  flush(): void {
    endGroup(this.#parts, this.writer);
  }

  /** See `endGroupInBackground`. */
  flushInBackground(scope: Scope): Promise<void> | undefined {
    return endGroupInBackground(this.#parts, this.writer, scope);
  }

  /**
   * Stops cleanly: makes the open group durable and leaves unverified pieces unverified. The database and the files stay
   * open. May be called more than once.
   * @throws {LostPiecesError}
   */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.flush();
    this.#parts.rows.close();
  }

  /** Finds the files, and decides which pieces to trust. */
  #begin(purpose: Purpose): void {
    const isSource = purpose === 'share';
    const { info, rows, own, verified, edits, finalNames } = this.#parts;
    for (let index = 0; index < info.files.length; index++) {
      if (verified.isKnown(index)) this.writer.foundWhole(index);
      else if (info.files.hasBytes(index)) this.#inspected.add(index);
    }
    const known = this.#database.knownFiles(this.#sha1);
    rows.begin(known.isClean, () => {
      for (const index of own.isAbsent() ? [] : this.#inspected) {
        // Renaming changes the state, so a part cannot have been saved with the state of the file that has its final
        // name.
        const stamp = known.stampOf(index);
        const state = stamp || isSource ? verified.note(index) : undefined;
        if (!isSource && (!state || timesOf(state) !== stamp?.changed || state.bytes !== stamp.bytes)) {
          finalNames.locate(index);
        }
        if (verified.lengthOf(index) === info.files.lengthOf(index)) this.writer.foundWhole(index);
      }
      verified.isFinished =
        !own.isShared &&
        (Iterator.from(this.#wanted).every((piece) => rows.saved.has(piece)) || known.hasMark(USER_MODIFIED));
      return edits.compare(this.#inspected, known, purpose === 'get');
    });
  }

  get #wanted(): Bitfield {
    return wantedPieces(this.#parts.info, this.#unwanted);
  }
}
