import { fileSpans, pieceBytes, piecesOf } from '../../bittorrent/content-layout.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import { LazySet } from '../../runtime/lazy-collections.ts';
import type { FileStamp, KnownFiles, PeerDatabase } from '../database.ts';
import { Bitfield } from '../picking/bitfield.ts';
import { wantedPieces } from '../picking/file-choice.ts';
import { readContent } from './content-reader.ts';
import { FileError, type FileLayer, type FilePath, isSameState } from './file-layer.ts';
import { OwnFiles } from './ownership/own-files.ts';
import { changeError, type FileStates, type SealedStates } from './ownership/sealed-files.ts';
import { VerifiedFiles } from './ownership/verified-files.ts';
import type { FileNews } from './threads/storage-messages.ts';

/** Rows are written for a group of chunks of this size. A crash loses at most one group. */
export const GROUP_BYTES = 32 * 1024 * 1024;

export interface ChunkStoreOptions {
  readonly database: PeerDatabase;
  readonly files: FileLayer;
  readonly info: TorrentInfo;
  /** Default: GROUP_BYTES. */
  readonly groupBytes?: number;
}

/** A group of chunks did not reach the disk. No rows were written for them, and the store no longer counts them. */
export class LostChunksError extends Error {
  override readonly name = 'LostChunksError';
  readonly code = 'CHUNKS_LOST';
  readonly pieces: readonly number[];

  constructor(pieces: readonly number[], cause: unknown) {
    super(`${pieces.length} chunks did not reach the disk: ${(cause as Error).message}`, { cause });
    this.pieces = pieces;
  }
}

/**
 * The chunks of one content, in its files and in the table CHUNK. Every row is true: its bytes are on the disk, even if the
 * process crashes or the power fails at any moment. This order guarantees it:
 *
 * 1. Verify a chunk in memory, then write it to its files.
 * 2. At the end of a group, sync its files, then write all rows of the group in one transaction.
 * 3. Before truncating or extending a file, or overwriting a chunk, delete the rows that depend on it.
 *
 * The store never writes to the user's files (`OwnFiles`): `claim` finds them before the download starts, and `put` checks again.
 *
 * On opening, it trusts the rows of files that have not changed since they were verified (`VerifiedFiles`). Doubtful chunks stay
 * in TAIL, and out of `have`, until they are hashed (`checked`). These are the last group after an unclean stop, chunks of files
 * that another program changed and, if the content has no rows yet, chunks of files that already existed.
 */
export class ChunkStore {
  /** Chunks that are written and verified, including those of the open group. */
  readonly have: Bitfield;
  /** Chunks that must be hashed before they count. */
  readonly doubtful: Bitfield;
  readonly #database: PeerDatabase;
  readonly #files: FileLayer;
  readonly #info: TorrentInfo;
  readonly #sha1: string;
  readonly #groupBytes: number;
  readonly #own: OwnFiles;
  /** Chunks with a row in CHUNK. */
  readonly #rows: Bitfield;
  /** Chunks written or checked since the last transaction. They have no rows yet. */
  #group: number[] = [];
  #groupSize = 0;
  /** Indexes of the files that `#group` touches. */
  readonly #dirty = new LazySet<number>();
  /** The previous group, whose rows are in TAIL. */
  #tail: number[] = [];
  readonly #verified: VerifiedFiles;
  /** Chunks whose files another program changed since they were verified. They stay in TAIL. */
  readonly #suspects = new LazySet<number>();
  /** Indexes of the files that another program changed after they were verified. */
  readonly #edited = new LazySet<number>();
  /** Files of `#edited` that changed while the store was open, and since the last re-check. */
  readonly #editedMeanwhile = new LazySet<number>();
  /** Files of `#edited` in which a verified chunk has become wrong. */
  readonly #spoiled = new LazySet<number>();
  #restored: readonly number[] = [];
  /** Files that a write found changed, until `takeNews`. */
  readonly #untoldEdits = new LazySet<number>();
  /** Files that were found to have their full length. */
  readonly #whole = new Set<number>();
  /** Files of `#whole` that this peer may write to. */
  readonly #ready = new LazySet<number>();
  /** Correct chunks in files that are still too short. They get rows only once the files have their full length. */
  readonly #early = new LazySet<number>();
  /** Indexes of the files that the user does not want. */
  #unwanted: Bitfield;
  /** True while the database says that the last stop was clean. A complete content keeps that until it loses a row. */
  #isClean = false;
  #closed = false;

  /**
   * Opens a content that is in the database already (`saveContent`). Does not write to its files.
   * @throws {StorageError} {@link FileError}
   */
  static open(options: ChunkStoreOptions): ChunkStore {
    const store = new ChunkStore(options);
    store.#begin();
    return store;
  }

  private constructor({ database, files, info, groupBytes = GROUP_BYTES }: ChunkStoreOptions) {
    this.#database = database;
    this.#files = files;
    this.#info = info;
    this.#sha1 = formatInfoHash(info.infoHash);
    this.#groupBytes = groupBytes;
    this.have = new Bitfield(info.pieceCount);
    this.doubtful = new Bitfield(info.pieceCount);
    this.#rows = new Bitfield(info.pieceCount);
    this.#verified = new VerifiedFiles(info.files, files);
    this.#own = new OwnFiles({ database, files, info }, this.have, (place) => this.#verified.isEdited(place));
    const unwanted = database.unwanted(this.#sha1);
    this.#unwanted = unwanted ? Bitfield.fromWire(unwanted, info.files.length) : new Bitfield(info.files.length);
  }

  /** Indexes of the files that the user does not want. They are created only if a chunk of a wanted file reaches into them. */
  get unwanted(): Bitfield {
    return this.#unwanted;
  }

  /** Records which files the user does not want. @throws {StorageError} */
  choose(unwanted: Bitfield): void {
    this.#database.saveUnwanted(this.#sha1, unwanted.bytes);
    this.#unwanted = unwanted;
    for (const place of unwanted) this.#own.keep(place);
  }

  /** Indexes of the edited files that the last `claim` allowed to get their original bytes back. */
  get restored(): readonly number[] {
    return this.#restored;
  }

  /** True if all chunks are durable, and there is neither an edit to judge nor an empty file to create. */
  get isSettled(): boolean {
    const hasEmptyFiles = this.#info.files.some(({ kind, length }) => kind === 'file' && length === 0);
    return this.have.isFull && this.#rows.isFull && this.#edited.size === 0 && !hasEmptyFiles;
  }

  /** Bytes in the open group. */
  get groupBytes(): number {
    return this.#groupSize;
  }

  /**
   * Checks that all missing chunks may be written. Call it before the download starts, once no chunk is doubtful. Changes nothing
   * if it throws.
   * @param overwrite allows replacing the user's files. Each one stays until the first chunk of its replacement arrives, and its correct
   * chunks are kept if possible
   * @param keepsEdits whether files that the user has edited since they were downloaded count as the user's
   * @returns chunks that will be lost with the replaced files
   * @throws {FileError} FILE_EXISTS or FOLDER_EXISTS, for the first of the user's files that is in the way; CHANGED for a file
   * that was edited while the store was open, because nobody has asked to restore it
   */
  claim(overwrite = false, keepsEdits = false): number[] {
    // The user may still restore a shared file that was changed. It is in the way only once a chunk for it arrives.
    if (this.#own.isShared && !overwrite) return [];
    const there: number[] = [];
    const restored: number[] = [];
    const missing: FilePath[] = [];
    const lost = new Set<number>();
    const wanted = wantedPieces(this.#info, this.#unwanted);
    for (const [place, { kind, path, length }] of this.#info.files.entries()) {
      if (kind !== 'file') continue;
      const pieces = piecesOf(this.#info, place);
      const isWanted = !this.#unwanted.has(place);
      if (!isWanted && !pieces.some((piece) => wanted.has(piece))) continue;
      const isComplete = length > 0 && pieces.every((piece) => this.have.has(piece));
      if (isComplete && !this.#own.isGivenUp(place)) {
        this.#judged(place);
        continue;
      }
      this.#lookAtNumbered(place);
      const hasEdit = this.#edited.has(place) && (this.#spoiled.has(place) || this.#own.hasForeignData(place));
      if (keepsEdits && hasEdit) this.#own.giveBack(place);
      const found = this.#own.survey(place, overwrite, isWanted);
      if (found === 'free') missing.push(path);
      else if (found === 'ours') {
        if (hasEdit && !overwrite && this.#editedMeanwhile.has(place)) throw changeError(path, this.#files.stat(path));
        there.push(place);
        if (hasEdit) restored.push(place);
        if (overwrite && isWanted) this.#edited.delete(place);
      } else for (const piece of pieces) if (this.have.has(piece)) lost.add(piece);
    }
    this.#own.requireOwnFolder(missing);
    if (lost.size > 0) this.#forget([...lost]);
    for (const place of there) {
      this.#spoiled.delete(place);
      this.#editedMeanwhile.delete(place);
      this.#judged(place);
      this.#makeReady(place);
    }
    this.#restored = restored;
    return [...lost];
  }

  /**
   * Writes a verified chunk, and ends the group if it is large enough.
   * @throws {FileError} if the chunk could not be written, and so is not in the store; FILE_EXISTS if the user has a file there
   * @throws {LostChunksError} if the group could not be made durable
   */
  put(piece: number, bytes: Uint8Array): void {
    if (this.have.has(piece)) return;
    if (this.#rows.has(piece)) this.#dropRows([piece]);
    this.doubtful.remove(piece);
    const missing: number[] = [];
    this.#eachSpan(piece, (file, offset, start, end) => {
      if (!this.#ready.has(file) && !this.#makeReady(file)) missing.push(file);
      else this.#own.requireGap(file, offset, bytes.subarray(start, end), !this.#unwanted.has(file));
    });
    if (missing.length > 0) this.#make(missing);
    this.#eachSpan(piece, (file, offset, start, end) => {
      const { path } = this.#info.files[file];
      const part = bytes.subarray(start, end);
      this.#change(file, (wasChanged) => {
        if (wasChanged) this.#own.requireGap(file, offset, part, !this.#unwanted.has(file));
        this.#files.write(path, offset, part, this.#own.identityOf(file));
      });
    });
    this.#join(piece);
  }

  /**
   * Records the result of hashing a chunk on disk.
   * @returns true if the chunk counts: its hash matches, and its files are not too long
   * @throws {LostChunksError}
   */
  checked(piece: number, isRight: boolean): boolean {
    if (this.have.has(piece)) return true;
    this.doubtful.remove(piece);
    const lengths = isRight ? this.#compareLengths(piece) : 'longer';
    if (lengths === 'longer') {
      if (!this.#rows.has(piece)) return false;
      this.#dropRows([piece]);
      this.#eachSpan(piece, (file) => {
        if (this.#edited.has(file)) this.#spoiled.add(file);
      });
      return false;
    }
    this.have.add(piece);
    if (lengths === 'equal') this.#join(piece);
    else this.#early.add(piece);
    return true;
  }

  /** Marks all chunks as doubtful for a re-check. The caller then calls `checked` for each. */
  doubtAll(): void {
    // The open group need not be durable: the re-check reads it back from the disk.
    this.#group = [];
    this.#groupSize = 0;
    this.#dirty.clear();
    // An open file may have been deleted and replaced.
    this.#files.close();
    this.#whole.clear();
    this.#ready.clear();
    this.#early.clear();
    for (let piece = 0; piece < this.#info.pieceCount; piece++) {
      this.have.remove(piece);
      this.doubtful.add(piece);
    }
    this.#tail = [];
    this.#suspects.clear();
    this.#editedMeanwhile.clear();
    for (const place of this.#verified.places) {
      if (this.#verified.wasChanged(place)) this.#noteChange(place);
      this.#verified.note(place);
    }
    this.#own.hashedAgain();
    this.#database.change(this.#sha1, { addTail: this.#offsets(this.#rows), files: this.#takeStamps() });
  }

  /**
   * Trusts files that were hashed a moment ago to create the torrent. Files changed since then stay doubtful.
   * @param states of the files, recorded before they were hashed
   * @param areCopies true if this peer created the files, from an upload
   * @throws {FileError} {@link LostChunksError}
   */
  adopt(states: SealedStates, areCopies = false): void {
    if (areCopies) this.#own.areCopies();
    const now = this.#verified.states;
    const changed = new Set(
      this.#verified.places
        .filter((place) => !isSameState(states[place], now[place]))
        .flatMap((place) => piecesOf(this.#info, place)),
    );
    for (const piece of [...this.doubtful]) {
      if (changed.has(piece)) continue;
      this.doubtful.remove(piece);
      this.#join(piece);
    }
    this.flush();
  }

  /**
   * Reads bytes of the content. Pad files read as zeros.
   * @throws {FileError}
   */
  read(offset: number, into: Uint8Array): void {
    readContent(this.#info.files, this.#files, offset, into);
  }

  /**
   * Creates the empty files, which belong to no chunk. Leaves existing files alone, even if the user has written to them.
   * @throws {FileError}
   */
  makeEmptyFiles(): void {
    const { files } = this.#info;
    const missing = [...files.keys()].filter((place) => {
      const { kind, length, path } = files[place];
      if (kind !== 'file' || length > 0 || this.#unwanted.has(place)) return false;
      return this.#files.length(path) === undefined || (this.#own.isGivenUp(place) && !this.#own.require(place));
    });
    if (missing.length === 0) return;
    this.#make(missing);
    this.#own.save();
    this.#files.sync(missing.map((place) => files[place].path));
  }

  /**
   * Marks chunks as doubtful if another program changed their files since they were verified.
   * @returns these chunks
   * @throws {FileError}
   */
  doubtChanged(): number[] {
    for (const place of this.#verified.places) if (this.#verified.wasChanged(place)) this.#suspect(place);
    const pieces = [...this.#suspects];
    this.#suspects.clear();
    this.#own.hashedAgain();
    if (pieces.length === 0) return pieces;
    // The path may now lead to another file than the open one.
    this.#files.close();
    for (const piece of pieces) {
      this.have.remove(piece);
      this.doubtful.add(piece);
      this.#eachSpan(piece, (file) => {
        this.#whole.delete(file);
        this.#ready.delete(file);
      });
    }
    for (const place of this.#verified.places) if (!this.#whole.has(place)) this.#verified.note(place);
    return pieces;
  }

  /** Trusts changed files in these states, because uploads hashed them again and found them correct. */
  verified(states: FileStates): void {
    // A path may now lead to another file than the open one.
    this.#files.close();
    for (const [place, state] of states) {
      // The hashes say nothing about bytes that were appended.
      if (state?.bytes !== this.#info.files[place].length) continue;
      if (this.#own.hasNumber(place) && this.#verified.wasChanged(place))
        this.#own.changed(place, this.#verified.hasSameTimes(place));
      this.#verified.accept(place, state);
    }
    this.#database.change(this.#sha1, { files: this.#takeStamps() });
  }

  /**
   * Returns the indexes of the files that may be deleted with the content: those that this peer created, and nobody changed since.
   * @throws {FileError}
   */
  deletable(): number[] {
    // If all chunks are correct, the other program has changed only the times.
    const isEdited = (place: number) =>
      this.#verified.wasChanged(place) ||
      (this.#edited.has(place) && !piecesOf(this.#info, place).every((piece) => this.have.has(piece)));
    return this.#own.deletable().filter((place) => !isEdited(place));
  }

  /** Deletes these files. The content must then be removed. @throws {FileError} */
  deleteFiles(): void {
    this.#own.delete(this.deletable());
  }

  /** Returns what threads that read the files must learn since the last call. */
  takeNews(): FileNews {
    const edited = [...this.#untoldEdits];
    this.#untoldEdits.clear();
    return { states: this.#verified.takeNew(edited), edited };
  }

  /**
   * Ends the group: syncs its files, then writes its rows.
   * @throws {LostChunksError} if that fails; the store then no longer counts the chunks of the group
   */
  flush(): void {
    if (this.#group.length === 0) return;
    const group = this.#group;
    const dirty = [...this.#dirty].map((place) => this.#info.files[place]);
    this.#group = [];
    this.#groupSize = 0;
    this.#dirty.clear();
    try {
      this.#own.save();
      this.#files.sync(dirty.map(({ path }) => path));
      // Writing to a deleted file and syncing it still succeeds while it is open.
      for (const { path, length } of dirty) this.#requireLength(path, length);
      const offsets = this.#offsets(group);
      this.#database.change(this.#sha1, {
        addChunks: offsets,
        removeTail: this.#provenTail(),
        addTail: offsets,
        files: this.#takeStamps(),
      });
      this.#tail = group;
    } catch (error) {
      // After a failed sync, the disk may hold anything. Reading the data back from the page cache would prove nothing.
      for (const piece of group) this.have.remove(piece);
      throw new LostChunksError(group, error);
    }
    for (const piece of group) this.#rows.add(piece);
  }

  /**
   * Stops cleanly: makes the open group durable and leaves doubtful chunks doubtful. The database and the files stay open. May be
   * called more than once.
   * @throws {LostChunksError}
   */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.flush();
    // Do not save the current states: another program may have changed the files since they were verified.
    const files = this.#takeStamps();
    const removeTail = this.#provenTail();
    if (this.#isClean && files.size === 0 && removeTail.length === 0) return;
    this.#database.change(this.#sha1, { files, clean: true, removeTail });
  }

  /** Decides which chunks to trust, from the rows, the files and whether the last stop was clean. */
  #begin(): void {
    const { pieceCount, pieceLength } = this.#info;
    const isChunk = (offset: number) => offset % pieceLength === 0 && offset / pieceLength < pieceCount;
    const rows = this.#database.chunks(this.#sha1);
    const tail = this.#database.tail(this.#sha1);
    for (const offset of rows) if (isChunk(offset)) this.#rows.add(offset / pieceLength);
    for (const offset of tail) if (isChunk(offset)) this.doubtful.add(offset / pieceLength);
    const known = this.#database.knownFiles(this.#sha1);
    const { torn, changed, absent, strange } = this.#compareFiles(known);
    for (const piece of torn) this.#rows.remove(piece);
    for (let piece = 0; piece < pieceCount; piece++) {
      if (torn.has(piece) || changed.has(piece) || rows.length === 0) this.doubtful.add(piece);
      if (strange.has(piece) && !this.#rows.has(piece)) this.doubtful.add(piece);
      if (absent.has(piece)) this.doubtful.remove(piece);
      if (this.#rows.has(piece) && !this.doubtful.has(piece)) this.have.add(piece);
    }
    // The process may be killed before doubtful chunks are hashed. Then only these states show that the user has edited their files.
    const files = this.#takeStamps();
    // Nothing is written to a complete content before it loses a row, so opening it need not wait for the disk.
    if (this.have.isFull && pieceCount > 0 && rows.length === pieceCount && tail.length === 0 && files.size === 0) {
      this.#isClean = known.isClean;
      return;
    }
    const doubtful = this.#offsets([...this.doubtful].filter((piece) => this.#rows.has(piece)));
    this.#database.change(this.#sha1, {
      removeChunks: rows.filter((offset) => !isChunk(offset) || torn.has(offset / pieceLength)),
      removeTail: tail,
      addTail: doubtful,
      files,
      clean: false,
    });
  }

  /**
   * Finds chunks with a file that has the wrong length, has changed since it was verified, is missing, or is not the one that
   * this peer created.
   */
  #compareFiles({ isClean, stamps }: KnownFiles): Record<'torn' | 'changed' | 'absent' | 'strange', Bitfield> {
    const { files, pieceCount } = this.#info;
    const [torn, changed] = [new Bitfield(pieceCount), new Bitfield(pieceCount)];
    const [absent, strange] = [new Bitfield(pieceCount), new Bitfield(pieceCount)];
    for (const place of this.#verified.places) {
      const file = files[place];
      const state = this.#verified.note(place);
      const pieces = piecesOf(this.#info, place);
      if (state?.bytes === file.length) this.#whole.add(place);
      // Before an unclean stop, this store may have written to a file after saving its state, but never to a complete file.
      const isComplete = pieces.every((piece) => this.#rows.has(piece));
      const isAsVerified = this.#verified.recall(place, stamps.get(place));
      const wasEdited = this.#verified.isEdited(place);
      const isKnown = isClean || isComplete || wasEdited;
      if (wasEdited || (isKnown && !isAsVerified && stamps.has(place))) this.#noteEdit(place);
      this.#own.recognize(place, isAsVerified && !wasEdited);
      const isOther = state && !isComplete && !this.#own.isMade(place);
      // After a kill, such a file may also have chunks of ours without rows. They must not count as the user's data.
      const isStrange = isOther || (state && !isComplete && (state.bytes !== file.length || wasEdited));
      for (const piece of pieces) {
        if (state?.bytes !== file.length) torn.add(piece);
        if ((isKnown || isOther) && !isAsVerified) changed.add(piece);
        if (state === undefined || state.bytes === 0) absent.add(piece);
        if (isStrange) strange.add(piece);
      }
    }
    return { torn, changed, absent, strange };
  }

  /** Adds a chunk to the group once its bytes are in its files. */
  #join(piece: number): void {
    this.have.add(piece);
    this.#group.push(piece);
    this.#groupSize += pieceBytes(this.#info, piece);
    this.#eachSpan(piece, (file) => this.#dirty.add(file));
    if (this.#groupSize >= this.#groupBytes) this.flush();
  }

  /** Changes a file. If another program changed it since its state was noted, its chunks become suspect. */
  #change(place: number, act: (wasChanged: boolean) => void): void {
    const wasChanged = this.#lookAt(place);
    const { path, length } = this.#info.files[place];
    if (wasChanged && this.#whole.has(place)) this.#requireLength(path, length);
    try {
      act(wasChanged);
    } finally {
      this.#verified.note(place);
    }
  }

  /** Returns whether another program changed a file since its state was noted. Its chunks then become suspect. */
  #lookAt(place: number): boolean {
    if (!this.#verified.wasChanged(place)) return false;
    this.#suspect(place);
    this.#untoldEdits.add(place);
    // The file may have been replaced or deleted. Writing to the open one would still succeed.
    this.#files.close();
    return true;
  }

  /** Call this before asking whose a file is. If its identity is only a number, a replacement shows in its state alone. */
  #lookAtNumbered(place: number): void {
    if (this.#own.hasNumber(place) && this.#lookAt(place)) this.#verified.note(place);
  }

  /** Returns the states to save. Saves first what their former values have shown about the owners of the files. */
  #takeStamps(): Map<number, FileStamp> {
    this.#own.save();
    return this.#verified.takeUnsaved();
  }

  /** Takes note that a file has changed while the store was open. */
  #noteChange(place: number): void {
    this.#noteEdit(place);
    this.#own.changed(place, this.#verified.hasSameTimes(place));
  }

  #noteEdit(place: number): void {
    this.#edited.add(place);
    this.#verified.setEdited(place, true);
  }

  /** A file turned out to be ours, edited or not. If some of its chunks are suspect, that is decided once they are hashed. */
  #judged(place: number): void {
    if (this.#suspects.size === 0) this.#verified.setEdited(place, false);
  }

  #suspect(place: number): void {
    this.#noteChange(place);
    this.#editedMeanwhile.add(place);
    const pieces = piecesOf(this.#info, place).filter((piece) => this.have.has(piece) && !this.#suspects.has(piece));
    if (pieces.length === 0) return;
    for (const piece of pieces) this.#suspects.add(piece);
    this.#database.change(this.#sha1, {
      addTail: this.#offsets(pieces.filter((piece) => this.#rows.has(piece))),
      files: this.#takeStamps(),
    });
  }

  /** Returns the chunks that may leave TAIL: those of the previous group that have not become doubtful since. */
  #provenTail(): number[] {
    return this.#offsets(this.#tail.filter((piece) => this.have.has(piece) && !this.#suspects.has(piece)));
  }

  /** Compares the lengths of a chunk's files with the torrent. */
  #compareLengths(piece: number): 'equal' | 'longer' | 'shorter' {
    let result: 'equal' | 'longer' | 'shorter' = 'equal';
    this.#eachSpan(piece, (place) => {
      if (this.#whole.has(place)) return;
      const { path, length } = this.#info.files[place];
      const bytes = this.#files.length(path) ?? 0;
      if (bytes === length) this.#whole.add(place);
      else if (bytes > length) result = 'longer';
      else if (result === 'equal') result = 'shorter';
    });
    return result;
  }

  /** Creates new files that chunks can be written to. */
  #make(places: readonly number[]): void {
    this.#own.create(places, (place) => this.#unwanted.has(place));
    for (const place of places) {
      if (this.#info.files[place].length > 0) this.#verified.note(place);
      this.#edited.delete(place);
      this.#editedMeanwhile.delete(place);
      this.#spoiled.delete(place);
      this.#verified.setEdited(place, false);
      this.#whole.add(place);
      this.#ready.add(place);
    }
  }

  /**
   * Gives an existing file its full length. Deletes its rows first, as they may not be true while it changes.
   * @returns false if there is no file
   * @throws {FileError} FILE_EXISTS if the file belongs to the user
   */
  #makeReady(place: number): boolean {
    this.#lookAtNumbered(place);
    const there = this.#own.require(place);
    if (!there) return false;
    const { path, length, executable } = this.#info.files[place];
    // The user may have filled a file that the content leaves empty.
    if (there.bytes !== length && length > 0) {
      // The file had its full length when its chunks were verified.
      if (this.#whole.has(place)) this.#requireLength(path, length);
      this.#dropRows(piecesOf(this.#info, place).filter((piece) => this.#rows.has(piece)));
      this.#change(place, () => this.#files.resize(path, length, executable));
      this.#whole.add(place);
    }
    this.#ready.add(place);
    for (const piece of piecesOf(this.#info, place)) {
      if (!this.#early.has(piece) || this.#compareLengths(piece) !== 'equal') continue;
      this.#early.delete(piece);
      this.#join(piece);
    }
    return true;
  }

  /** Drops chunks of files that will be replaced. */
  #forget(pieces: readonly number[]): void {
    // Otherwise the end of the group would write rows for its chunks.
    this.flush();
    this.#dropRows(pieces);
    for (const piece of pieces) {
      this.have.remove(piece);
      this.#early.delete(piece);
    }
  }

  #dropRows(pieces: readonly number[]): void {
    if (pieces.length === 0) return;
    const offsets = this.#offsets(pieces);
    this.#database.change(this.#sha1, { removeChunks: offsets, removeTail: offsets, clean: false });
    this.#isClean = false;
    for (const piece of pieces) this.#rows.remove(piece);
  }

  #requireLength(path: readonly string[], length: number): void {
    const bytes = this.#files.length(path) ?? 0;
    if (bytes === length) return;
    if (bytes > length) throw changeError(path, this.#files.stat(path));
    const name = path.join('/');
    throw new FileError(
      'MISSING',
      name,
      `${name} was deleted or truncated while it was being written; re-check the content`,
    );
  }

  /** Calls `visit` for each span of a chunk in a file on disk: index of the file, offset in it, start and end in the chunk. */
  #eachSpan(piece: number, visit: (place: number, offset: number, start: number, end: number) => void): void {
    const start = this.#offset(piece);
    let at = 0;
    for (const { file, offset, length } of fileSpans(this.#info.files, start, start + pieceBytes(this.#info, piece))) {
      if (this.#info.files[file].kind === 'file') visit(file, offset, at, at + length);
      at += length;
    }
  }

  #offset(piece: number): number {
    return piece * this.#info.pieceLength;
  }

  #offsets(pieces: Iterable<number>): number[] {
    return Array.from(pieces, (piece) => this.#offset(piece));
  }
}
