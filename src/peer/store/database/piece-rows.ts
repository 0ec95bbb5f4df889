import { fileAt, pieceBytes } from '../../../bittorrent/content-layout.ts';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { LazySet } from '../../../runtime/lazy-collections.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { isZeroPiece } from '../base/piece-hash.ts';
import type { ContentChange, FileStamps, PeerDatabase } from './database.ts';

/** A piece of zeros is a hole, which a sync need not write and a crash does not make anybody fetch again. */
const ZEROS_WEIGHT = 1 / 64;
/** A file takes a block on the disk, and memory until its group has ended. */
const LEAST_FILE_BYTES = 4096;

/** Pieces that cannot be trusted when a content is opened, by what is wrong with one of their files. */
export interface UnverifiedPieces {
  /** It has the wrong length. */
  readonly torn: Bitfield;
  /** It has changed since it was verified. */
  readonly changed: Bitfield;
  /** It is missing or empty. */
  readonly absent: Bitfield;
  /** It is not the one that this peer created. */
  readonly strange: Bitfield;
}

/** Calls back with the states of the files that are not in the database yet. */
type SaveStamps = (write: (stamps: FileStamps) => void) => void;

/** A group of pieces did not reach the disk. No rows were written for them, and the store no longer counts them. */
export class LostPiecesError extends CodedError<'CHUNKS_LOST'> {
  override readonly name = 'LostPiecesError';
  readonly pieces: readonly number[];

  constructor(pieces: readonly number[], cause: unknown) {
    super('CHUNKS_LOST', `${pieces.length} chunks did not reach the disk: ${(cause as Error).message}`, { cause });
    this.pieces = pieces;
  }
}

/**
 * The pieces of one content in the tables CHUNK and TAIL. It never inspects a file: `PieceStore` says when a row is
 * true.
 */
export class PieceRows {
  /** Pieces that are written and verified, including those of the open group. */
  readonly have: Bitfield;
  /** Pieces that must be hashed before they count. */
  readonly unverified: Bitfield;
  /** Pieces with a row in CHUNK. */
  readonly saved: Bitfield;
  readonly #database: PeerDatabase;
  readonly #info: ContentInfo;
  readonly #sha1: string;
  readonly #saveStamps: SaveStamps;
  /** Pieces written or checked since the last transaction. They have no rows yet. */
  #group: number[] = [];
  #groupBytes = 0;
  /** The previous group, whose rows are in TAIL. */
  #tail: readonly number[] = [];
  /** Pieces whose files another program changed since they were verified. They stay in TAIL. */
  readonly #suspects = new LazySet<number>();
  /** Pieces that must get into TAIL with the next states, which would otherwise vouch for them. */
  readonly #unsavedTail = new LazySet<number>();
  /** True while the database says that the last stop was clean. A complete content keeps that until it loses a row. */
  #isClean = false;

  constructor(database: PeerDatabase, info: ContentInfo, saveStamps: SaveStamps) {
    this.#database = database;
    this.#info = info;
    this.#sha1 = formatInfoHash(info.infoHash);
    this.#saveStamps = saveStamps;
    this.have = new Bitfield(info.pieceCount);
    this.unverified = new Bitfield(info.pieceCount);
    this.saved = new Bitfield(info.pieceCount);
  }

  /** Bytes in the open group. Those of pieces of zeros count little, and tiny files count more. */
  get groupBytes(): number {
    return this.#groupBytes;
  }

  get hasSuspects(): boolean {
    return this.#suspects.size > 0;
  }

  /**
   * Decides which pieces to trust.
   * @param isClean whether the last stop was clean
   * @param compareFiles is called once `saved` has the rows of the database
   */
  begin(isClean: boolean, compareFiles: () => UnverifiedPieces): void {
    const { pieceCount, pieceLength } = this.#info;
    const isPiece = (offset: number) => offset % pieceLength === 0 && offset / pieceLength < pieceCount;
    const rows = this.#database.chunks(this.#sha1);
    const tail = this.#database.tail(this.#sha1);
    for (const offset of rows) if (isPiece(offset)) this.saved.add(offset / pieceLength);
    for (const offset of tail) if (isPiece(offset)) this.unverified.add(offset / pieceLength);
    const { torn, changed, absent, strange } = compareFiles();
    for (const piece of torn) this.saved.remove(piece);
    for (let piece = 0; piece < pieceCount; piece++) {
      if (torn.has(piece) || changed.has(piece) || rows.length === 0) this.unverified.add(piece);
      if (strange.has(piece) && !this.saved.has(piece)) this.unverified.add(piece);
      if (absent.has(piece)) this.unverified.remove(piece);
      if (this.saved.has(piece) && !this.unverified.has(piece)) this.have.add(piece);
    }
    // Nothing is written to a complete content before it loses a row, so opening it need not wait for the disk.
    const isComplete = this.have.isFull && pieceCount > 0 && rows.length === pieceCount && tail.length === 0;
    const change = {
      removeChunks: rows.filter((offset) => !isPiece(offset) || torn.has(offset / pieceLength)),
      removeTail: tail,
      addTail: this.#offsets([...this.unverified].filter((piece) => this.saved.has(piece))),
      clean: false,
    };
    // The process may be killed before unverified pieces are hashed. Then only the states that are saved here show that
    // the user has edited their files.
    if (!this.#save(change, isComplete)) this.#isClean = isClean;
  }

  /** Adds a piece to the open group once its bytes are in its files. */
  join(piece: number): void {
    this.have.add(piece);
    this.#group.push(piece);
    this.#groupBytes += weightOf(this.#info, piece);
  }

  /** The pieces of the open group. */
  get group(): readonly number[] {
    return this.#group;
  }

  /** Returns the pieces of the open group, and begins a new one. */
  takeGroup(): number[] {
    const group = this.#group;
    this.#group = [];
    this.#groupBytes = 0;
    return group;
  }

  /** Writes the rows of a group whose files are durable, in one transaction. */
  commit(group: readonly number[]): void {
    const offsets = this.#offsets(group);
    this.#save({ addChunks: offsets, removeTail: this.#provenTail(), addTail: offsets });
    this.#tail = group;
    for (const piece of group) this.saved.add(piece);
  }

  /** Deletes the rows of those of these pieces that have one. */
  drop(pieces: readonly number[]): void {
    const offsets = this.#offsets(pieces.filter((piece) => this.saved.has(piece)));
    if (offsets.length === 0) return;
    this.#database.change(this.#sha1, { removeChunks: offsets, removeTail: offsets, clean: false });
    this.#isClean = false;
    for (const piece of pieces) this.saved.remove(piece);
  }

  /** Deletes the saved states of files, by their indexes. */
  dropStamps(indexes: readonly number[]): void {
    if (indexes.length > 0) this.#database.change(this.#sha1, { removeFiles: indexes });
  }

  /** Saves the states of files that have changed without a change of their pieces. */
  saveStamps(): void {
    this.#save({}, true);
  }

  /**
   * Takes note that these pieces must be hashed again, at the latest after a restart. They still count until
   * `markSuspects`.
   */
  suspect(pieces: readonly number[]): void {
    const added = pieces.filter((piece) => this.have.has(piece) && !this.#suspects.has(piece));
    if (added.length === 0) return;
    for (const piece of added) {
      this.#suspects.add(piece);
      this.#unsavedTail.add(piece);
    }
    this.#save({});
  }

  isSuspect(piece: number): boolean {
    return this.#suspects.has(piece);
  }

  /** Makes the suspect pieces unverified, and returns them. */
  markSuspects(): number[] {
    const pieces = [...this.#suspects];
    this.#suspects.clear();
    for (const piece of pieces) this.#markUnverified(piece);
    return pieces;
  }

  /**
   * Makes all pieces unverified; call `saveStamps` next. The open group need not be durable: the re-check reads it back
   * from the disk.
   */
  markAllUnverified(): void {
    this.takeGroup();
    for (let piece = 0; piece < this.#info.pieceCount; piece++) this.#markUnverified(piece);
    this.#tail = [];
    this.#suspects.clear();
    for (const piece of this.saved) this.#unsavedTail.add(piece);
  }

  /** Records a clean stop. Unverified pieces stay unverified. */
  close(): void {
    // Do not save the current states: another program may have changed the files since they were verified.
    const removeTail = this.#provenTail();
    this.#save({ clean: true, removeTail }, this.#isClean && removeTail.length === 0);
  }

  /**
   * Makes a change in one transaction with all that is unsaved, which includes what a failed one has left.
   * @param isOptional true if the change alone needs no transaction
   * @returns whether there was one
   */
  #save(change: ContentChange, isOptional = false): boolean {
    const tail = this.#offsets([...this.#unsavedTail].filter((piece) => this.saved.has(piece)));
    const addTail = [...(change.addTail ?? []), ...tail];
    let isDue = !isOptional || tail.length > 0;
    this.#saveStamps((files) => {
      isDue ||= files.size > 0;
      if (isDue) this.#database.change(this.#sha1, { ...change, addTail, files });
    });
    this.#unsavedTail.clear();
    return isDue;
  }

  #markUnverified(piece: number): void {
    this.have.remove(piece);
    this.unverified.add(piece);
  }

  /** Returns the pieces that may leave TAIL: those of the previous group that have not become unverified since. */
  #provenTail(): number[] {
    return this.#offsets(this.#tail.filter((piece) => this.have.has(piece) && !this.#suspects.has(piece)));
  }

  #offsets(pieces: Iterable<number>): number[] {
    return Array.from(pieces, (piece) => piece * this.#info.pieceLength);
  }
}

function weightOf(info: ContentInfo, piece: number): number {
  const start = piece * info.pieceLength;
  const bytes = pieceBytes(info, piece);
  const filesEnded = fileAt(info.files, start + bytes - 1) - fileAt(info.files, start);
  return Math.max(isZeroPiece(info, piece) ? bytes * ZEROS_WEIGHT : bytes, filesEnded * LEAST_FILE_BYTES);
}
