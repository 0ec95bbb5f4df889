import { piecesOf } from '../../../bittorrent/content-layout.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { LazySet } from '../../../runtime/lazy-collections.ts';
import { Bitfield } from '../../base/bitfield.ts';
import type { FileLayer } from '../../disk/file-layer.ts';
import type { PartNames } from '../base/part-names.ts';
import type { FileStates } from '../base/sealed-files.ts';
import type { KnownFiles } from '../database/database.ts';
import type { PieceRows, UnverifiedPieces } from '../database/piece-rows.ts';
import type { FileChanges } from '../messages/storage-messages.ts';
import type { OwnFiles } from './own-files.ts';
import type { VerifiedFiles } from './verified-files.ts';

/** What all parts of a `PieceStore` know about the files of its content. */
export interface StoreFiles {
  readonly info: ContentInfo;
  readonly files: FileLayer;
  readonly names: PartNames;
  readonly rows: PieceRows;
  readonly own: OwnFiles;
  readonly verified: VerifiedFiles;
}

/**
 * Tells the changes of other programs from those of the store. Methods take a file's index in the torrent, and throw
 * `FileError`.
 */
export class FileEdits {
  readonly #store: StoreFiles;
  /** Files that another program changed after they were verified. */
  readonly #edited = new LazySet<number>();
  /** Files of `#edited` that changed while the store was open, and since the last re-check. */
  readonly #editedMeanwhile = new LazySet<number>();
  /** Files of `#edited` in which a verified piece has become wrong. */
  readonly #spoiled = new LazySet<number>();
  /** Files that may have bytes of the user where their pieces are missing. Only the arriving piece can tell. */
  readonly #guarded = new LazySet<number>();
  /** Files that a write found changed, until `takeChanges`. */
  readonly #unreported = new LazySet<number>();

  constructor(options: StoreFiles) {
    this.#store = options;
  }

  get isEmpty(): boolean {
    return this.#edited.size === 0;
  }

  /** Returns whether another program changed a file, even if only its times. */
  has(index: number): boolean {
    return this.#edited.has(index);
  }

  isFromThisRun(index: number): boolean {
    return this.#editedMeanwhile.has(index);
  }

  /** Returns whether only the gaps of a file may be filled, although this peer may have created it. */
  isGuarded(index: number): boolean {
    return this.#guarded.has(index);
  }

  /** Returns whether another program has made a verified piece of a file wrong. */
  isSpoiled(index: number): boolean {
    return this.#spoiled.has(index);
  }

  /**
   * Returns whether an existing file is the user's work: another program has changed it after it was complete, or has
   * destroyed verified bytes. Its zeros and its missing end are then no gaps that a download may fill.
   */
  isProtected(index: number): boolean {
    const { verified } = this.#store;
    return verified.isProtected(index) && verified.stateOf(index) !== undefined;
  }

  /** Returns whether completing a file would replace bytes that another program wrote. */
  hasOtherBytes(index: number): boolean {
    return this.isProtected(index) || (this.#edited.has(index) && this.#store.own.hasForeignData(index));
  }

  /**
   * Compares the recorded states of files, which must be the current ones, with those that the last run saved.
   * @param isAsked true if the user has asked for the files, so that their correct pieces are of use
   */
  compare(indexes: Iterable<number>, { isClean, stampOf }: KnownFiles, isAsked: boolean): UnverifiedPieces {
    const { info, names, rows, own, verified } = this.#store;
    const { isFinished } = verified;
    const torn = new Bitfield(info.pieceCount);
    const changed = new Bitfield(info.pieceCount);
    const absent = new Bitfield(info.pieceCount);
    const strange = new Bitfield(info.pieceCount);
    for (const index of indexes) {
      const length = info.files.lengthOf(index);
      const state = verified.stateOf(index);
      const pieces = piecesOf(info, index);
      // Before an unclean stop, this store may have written to a file after saving its state, but never to a complete
      // file.
      const isComplete = pieces.every((piece) => rows.saved.has(piece));
      const stamp = stampOf(index);
      const isAsVerified = verified.recall(index, stamp);
      const wasEdited = verified.isEdited(index);
      const isKnown = isClean || isComplete || wasEdited || isFinished;
      // The process may have been killed before it saved the first state of a file that it had just renamed.
      const hadState = stamp !== undefined || isFinished || (isComplete && !own.isFound(index));
      if (wasEdited || (isKnown && !isAsVerified && hadState)) {
        this.#noteEdit(index);
        // A download never shortens a file.
        if (state && stamp && state.bytes < stamp.bytes && !names.isPart(index)) verified.protect(index);
      } else if (state && !isKnown && !isAsVerified && !names.isPart(index) && !own.isFound(index)) {
        // The user may have worked with a file of ours that has its final name.
        this.#guarded.add(index);
        verified.keepFormerStamp(index);
      }
      own.recognize(index, isAsVerified && !wasEdited);
      // Hashing it again at each start would show nothing new.
      if (state && verified.wasTaken(index) && isAsVerified && !isAsked) continue;
      const isOther = state && !isComplete && !own.isMade(index);
      // After a kill, such a file may also have pieces of ours without rows. They must not count as the user's data.
      const isStrange = isOther || (state && !isComplete && (state.bytes !== length || wasEdited));
      for (const piece of pieces) {
        if (state?.bytes !== length) torn.add(piece);
        if ((isKnown || isOther) && !isAsVerified) changed.add(piece);
        if (state === undefined || state.bytes === 0) absent.add(piece);
        if (isStrange) strange.add(piece);
      }
    }
    return { torn, changed, absent, strange };
  }

  /** Changes a file, and records its new state. If another program has changed it before, its pieces become suspect. */
  change<Result>(index: number, act: (wasChanged: boolean) => Result): Result {
    const wasChanged = this.inspect(index);
    try {
      return act(wasChanged);
    } finally {
      this.#store.verified.note(index);
    }
  }

  /** Returns whether another program changed a file since its state was noted. Its pieces then become suspect. */
  inspect(index: number): boolean {
    if (!this.#store.verified.wasChanged(index)) return false;
    this.#suspect(index);
    this.#unreported.add(index);
    // The file may have been replaced or deleted. Writing to the open one would still succeed.
    this.#store.files.close();
    return true;
  }

  /** Like `inspect`, and records the new state of a changed file. */
  refresh(index: number): void {
    if (this.inspect(index)) this.#store.verified.note(index);
  }

  /**
   * Call this before asking whose a file is. If its identity is only a number, a replacement shows in its state alone.
   */
  inspectNumbered(index: number): void {
    if (this.#store.own.hasNumber(index)) this.refresh(index);
  }

  /** Makes the pieces of changed files suspect, for a caller that will have them hashed. @returns these files */
  suspectChanged(indexes: readonly number[]): number[] {
    const { own, verified } = this.#store;
    const changed = indexes.filter((index) => verified.wasChanged(index));
    for (const index of changed) this.#suspect(index);
    own.hashedAgain();
    return changed;
  }

  /** Takes note of all changed files, for a caller that will have all pieces hashed. */
  beginRecheck(): void {
    const { own, verified } = this.#store;
    this.#editedMeanwhile.clear();
    for (const index of verified.indexes) if (verified.wasChanged(index)) this.#noteChange(index);
    own.hashedAgain();
  }

  /** Trusts changed files in these states, because uploads hashed them again and found them correct. */
  accept(states: FileStates): void {
    const { info, names, rows, own, verified } = this.#store;
    for (const [index, state] of states) {
      // A piece that was lost with a user-modified neighbour has not been hashed.
      const mayBeInUse = verified.isFinished || !names.isPart(index);
      if (mayBeInUse && piecesOf(info, index).some((piece) => !rows.have.has(piece))) continue;
      // The hashes say nothing about bytes that were appended. A state may also be from before the store renamed the
      // file.
      if (state?.bytes !== info.files.lengthOf(index) || !verified.hasChangedTo(index, state)) continue;
      own.changed(index, verified.hasSameTimes(index));
      verified.accept(index, state);
    }
  }

  /** A piece of these files has a row, and is wrong now. Call this before the row is deleted. */
  lostPiece(indexes: readonly number[]): void {
    const { names, rows, own, verified } = this.#store;
    // Hashing may take hours. An edit in that time must not pass for damage, which is repaired without asking.
    for (const index of indexes) this.refresh(index);
    if (!indexes.some((index) => this.#edited.has(index))) {
      // Disks such as exFAT have no time of the last change, so an edit that keeps a file's time leaves no trace.
      for (const index of indexes) if (own.hasNumber(index) && !names.isPart(index)) this.#noteEdit(index);
    }
    for (const index of indexes.filter((each) => this.#edited.has(each))) {
      this.#spoiled.add(index);
      verified.protect(index);
      rows.saveStamps();
    }
  }

  /**
   * A file turned out to be ours, edited or not. If some of its pieces are suspect, that is decided once they are
   * hashed.
   */
  judged(index: number): void {
    if (!this.#store.rows.hasSuspects) this.#store.verified.setEdited(index, false);
  }

  /** The missing pieces of a file will be written. */
  overrule(index: number): void {
    this.#spoiled.delete(index);
    this.#editedMeanwhile.delete(index);
    // The mark is saved, so the next run guards the file too.
    if (this.isGuarded(index) && this.#store.own.hasForeignData(index)) this.#store.verified.setEdited(index, true);
    else this.judged(index);
  }

  /** Ends the time in which the files belong to the user, because pieces are about to be written. */
  unfinish(): void {
    const { rows, verified } = this.#store;
    if (!verified.isFinished) return;
    const missing = verified.edited.filter((index) => !verified.stateOf(index));
    for (const index of missing) this.forget(index);
    verified.isFinished = false;
    rows.dropStamps(missing);
    rows.saveStamps();
  }

  /** Another file takes the place of this one. */
  forget(index: number): void {
    this.#edited.delete(index);
    this.#guarded.delete(index);
    this.#editedMeanwhile.delete(index);
    this.#spoiled.delete(index);
    this.#store.verified.setEdited(index, false);
  }

  /** Returns what threads that read the files must learn since the last call. */
  takeChanges(): FileChanges {
    const edited = [...this.#unreported];
    this.#unreported.clear();
    return { states: this.#store.verified.takeNew(edited), edited };
  }

  #suspect(index: number): void {
    this.#noteChange(index);
    this.#editedMeanwhile.add(index);
    this.#store.rows.suspect(piecesOf(this.#store.info, index));
  }

  /** Takes note that a file has changed while the store was open. */
  #noteChange(index: number): void {
    this.#noteEdit(index);
    this.#store.own.changed(index, this.#store.verified.hasSameTimes(index));
  }

  #noteEdit(index: number): void {
    this.#edited.add(index);
    this.#guarded.add(index);
    this.#store.verified.setEdited(index, true);
    if (this.#wasComplete(index)) this.#store.verified.protect(index);
  }

  /** Returns whether a file has had all its pieces under its final name. Ask before an edit costs it any rows. */
  #wasComplete(index: number): boolean {
    const { info, names, rows, verified } = this.#store;
    if (names.isPart(index)) return false;
    return verified.isFinished || piecesOf(info, index).every((piece) => rows.saved.has(piece));
  }
}
