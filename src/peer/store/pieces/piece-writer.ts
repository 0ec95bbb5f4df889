import { type FileSpan, piecesOf } from '../../../bittorrent/content-layout.ts';
import { LazySet } from '../../../runtime/lazy-collections.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { FileError, type NewFile } from '../../disk/file-layer.ts';
import { findHoles } from '../../disk/holes.ts';
import { partsOfPiece, storedSpans } from '../base/piece-parts.ts';
import { changeError } from '../base/sealed-files.ts';
import type { FileEdits, StoreFiles } from '../ownership/file-edits.ts';
import type { FinalNames } from '../ownership/final-names.ts';
import type { PossibleCopies } from '../ownership/possible-copies.ts';
import type { ModesAndTimes } from './modes-and-times.ts';
import { type PieceRun, runsOf } from './piece-runs.ts';

const NO_BYTES = new Uint8Array(0);

/** What the parts of a `PieceStore` share. */
export interface StoreParts extends StoreFiles {
  readonly edits: FileEdits;
  readonly finalNames: FinalNames;
  readonly possibleCopies: PossibleCopies;
  readonly attributes: ModesAndTimes;
  /** Wanted files have their final names from the start. */
  readonly isSequential: boolean;
  readonly isWanted: (index: number) => boolean;
}

/** Creates the files of a content, and writes pieces to them. `index` is a file's index in the torrent. Methods throw `FileError`. */
export class PieceWriter {
  readonly #store: StoreParts;
  /** Files that were found to have their full length. */
  readonly #whole: Bitfield;
  /** Files of `#whole` that this peer may write to. */
  readonly #ready: Bitfield;
  /** Correct pieces in files that are still too short. They get rows only once the files have their full length. */
  readonly #early = new LazySet<number>();

  constructor(options: StoreParts) {
    this.#store = options;
    this.#whole = new Bitfield(options.info.files.length);
    this.#ready = new Bitfield(options.info.files.length);
  }

  /** Returns the spans of a piece, without those in pad files. */
  spansOf(piece: number): FileSpan[] {
    return storedSpans(this.#store.info, piece);
  }

  /** Takes note that a file has its full length. */
  foundWhole(index: number): void {
    this.#whole.add(index);
  }

  isWhole(index: number): boolean {
    return this.#whole.has(index);
  }

  /** Returns whether a correct piece cannot have a row yet, because one of its files is too short. */
  isEarly(piece: number): boolean {
    return this.#early.has(piece);
  }

  /** Inspects a file again before its next use. */
  forgetFile(index: number): void {
    this.#whole.remove(index);
    this.#ready.remove(index);
  }

  /** Takes note that a piece is no longer known to be correct. */
  forgetPiece(piece: number): void {
    this.#early.delete(piece);
  }

  /**
   * Writes verified pieces, and adds them to the open group.
   * @param afterRun may end the group
   * @throws {FileError} if a piece could not be written, and so is not in the store; FILE_EXISTS if the user has a
   *   file there
   */
  write(byPiece: ReadonlyMap<number, Uint8Array>, afterRun: () => void): void {
    const { info, rows } = this.#store;
    const missing = new Map(byPiece);
    for (const piece of byPiece.keys()) if (rows.have.has(piece)) missing.delete(piece);
    for (const run of runsOf(info, missing)) {
      const indexes = run.pieces.map((_, index) => run.first + index);
      rows.drop(indexes);
      for (const piece of indexes) rows.unverified.remove(piece);
      this.#writeRun(run);
      afterRun();
    }
  }

  #writeRun({ first, pieces }: PieceRun): void {
    if (pieces.length === 1) {
      this.#writePiece(first, pieces[0]);
      return;
    }
    const [{ file, offset }] = this.spansOf(first);
    if (this.#ready.has(file) || this.makeReady(file)) this.#requireGap(file, offset, pieces);
    else this.create([file]);
    this.#writeParts(file, offset, pieces);
    for (const index of pieces.keys()) this.#store.rows.join(first + index);
  }

  /** It may reach into any number of files. */
  #writePiece(piece: number, bytes: Uint8Array): void {
    const { info, rows, own, verified, possibleCopies } = this.#store;
    const existing: [FileSpan, Uint8Array][] = [];
    const filled = new Map<number, Uint8Array>();
    const missing: number[] = [];
    for (const [span, part] of partsOfPiece(info, piece, bytes)) {
      const { file, offset, length } = span;
      if (possibleCopies.has(file)) {
        this.#requireSame(file, offset, part);
        continue;
      }
      const isAll = length === info.files.lengthOf(file) && this.#needsPart(file);
      // For a small file, checking again would cost more than it saves. Renaming finds a file that has appeared meanwhile.
      const isNew = isAll && own.mayCreate && !verified.stateOf(file) && !this.#store.names.isPart(file);
      if (!isNew && (this.#ready.has(file) || this.makeReady(file))) {
        this.#requireGap(file, offset, [part]);
        if (length === bytes.length || !this.#hasAlready(file, offset, part)) existing.push([span, part]);
        continue;
      }
      missing.push(file);
      if (isAll && findHoles(part, 0).length === 0) filled.set(file, part);
      else existing.push([span, part]);
    }
    if (missing.length > 0) this.create(missing, filled);
    for (const [{ file, offset }, part] of existing) this.writeSpan(file, offset, part);
    rows.join(piece);
  }

  /** Writes to a file that is ready. */
  writeSpan(index: number, offset: number, bytes: Uint8Array): void {
    this.#writeParts(index, offset, [bytes]);
  }

  #writeParts(index: number, offset: number, parts: readonly Uint8Array[]): void {
    const { files, names, own, edits, attributes } = this.#store;
    attributes.written(index);
    edits.change(index, (wasChanged) => {
      if (wasChanged) {
        this.requireLength(index);
        this.#requireGap(index, offset, parts);
        // Only the times or the mode of the user's copy may have changed.
        if (own.isFound(index) && this.#hasBytes(index, offset, Buffer.concat(parts))) return;
      } else attributes.unlock(index);
      files.write(names.path(index), offset, parts, own.identityOf(index));
    });
  }

  /**
   * Counts a piece that is correct on the disk. It joins the open group once all its files have their full length.
   * @returns false if it cannot count, because one of its files is too long
   */
  count(piece: number): boolean {
    const lengths = this.#compareLengths(piece);
    if (lengths === 'longer') return false;
    this.#store.rows.have.add(piece);
    if (lengths === 'equal') this.#store.rows.join(piece);
    else this.#early.add(piece);
    return true;
  }

  /**
   * Creates new files.
   * @param filled all bytes of some of them. This takes a third of the system calls of writing them later
   */
  create(indexes: readonly number[], filled?: ReadonlyMap<number, Uint8Array>): void {
    const { info, files, names, own, verified, edits, attributes } = this.#store;
    if (!own.mayCreate) throw changeError(names.path(indexes[0]), undefined);
    // A replacement is a part already.
    for (const index of indexes) if (this.#needsPart(index)) names.setPart(index, true);
    own.create(indexes, (index) => {
      // An empty file must get its time now, because a later run would not know that it is due.
      const bytes = info.files.lengthOf(index) === 0 ? NO_BYTES : filled?.get(index);
      const path = names.path(index);
      const made = bytes && files.createWith(path, bytes, this.#completeFile(index));
      if (bytes ? !made : !files.create(path, info.files.lengthOf(index), this.#newFile(index))) return undefined;
      if (!made?.hasAttributes) attributes.written(index);
      if (info.files.lengthOf(index) > 0) verified.note(index, made?.state);
      edits.forget(index);
      this.#whole.add(index);
      this.#ready.add(index);
      return made?.identity ?? files.identify(path)?.identity;
    });
  }

  /**
   * Gives an existing file its full length. Deletes its rows first, as they may not be true while it changes.
   * @returns false if there is no file
   * @throws {FileError} FILE_EXISTS if the file belongs to the user
   */
  makeReady(index: number): boolean {
    const { info, files, names, rows, own, edits, attributes } = this.#store;
    edits.inspectNumbered(index);
    const there = own.require(index);
    if (!there) return false;
    const length = info.files.lengthOf(index);
    // The user may have filled a file that the content leaves empty.
    if (there.bytes !== length && length > 0) {
      // The file had its full length when its pieces were verified.
      if (this.#whole.has(index)) this.requireLength(index);
      rows.drop(piecesOf(info, index));
      attributes.written(index);
      edits.change(index, () => {
        attributes.unlock(index);
        files.resize(names.path(index), length, this.#newFile(index));
      });
    }
    if (length > 0) this.#whole.add(index);
    this.#ready.add(index);
    this.#joinEarly(index);
    return true;
  }

  /** Adds the correct pieces of a file to the open group that waited for it to have its full length. */
  #joinEarly(index: number): void {
    if (this.#early.size === 0) return;
    for (const piece of piecesOf(this.#store.info, index)) {
      if (!this.#early.has(piece) || this.#compareLengths(piece) !== 'equal') continue;
      this.#early.delete(piece);
      this.#store.rows.join(piece);
    }
  }

  /** @throws {FileError} MISSING or CHANGED if a file no longer has its full length */
  requireLength(index: number): void {
    const { info, files, names } = this.#store;
    const path = names.path(index);
    const length = info.files.lengthOf(index);
    const bytes = files.length(path) ?? 0;
    if (bytes === length) return;
    if (bytes > length) throw changeError(path, files.stat(path));
    const name = path.join('/');
    const message = `${name} was deleted or truncated while it was being written; re-check the content`;
    throw new FileError('MISSING', name, message);
  }

  #requireGap(index: number, offset: number, parts: readonly Uint8Array[]): void {
    const { own, edits, isWanted } = this.#store;
    try {
      let at = offset;
      for (const bytes of parts) {
        own.requireGap(index, at, bytes, isWanted(index), edits.isGuarded(index));
        at += bytes.length;
      }
    } catch (error) {
      this.#ready.remove(index);
      throw error;
    }
  }

  /** @throws {FileError} FILE_EXISTS or FOLDER_EXISTS if a possible copy has other bytes */
  #requireSame(index: number, offset: number, bytes: Uint8Array): void {
    const { own, edits, possibleCopies, isWanted } = this.#store;
    this.requireLength(index);
    edits.refresh(index);
    if (this.#hasBytes(index, offset, bytes)) return;
    possibleCopies.differs(index);
    throw own.otherDataError(index, isWanted(index));
  }

  /** A finished file may share a piece with one that was lost. It keeps its time if it is left alone. */
  #hasAlready(index: number, offset: number, bytes: Uint8Array): boolean {
    const { names, verified } = this.#store;
    return !names.isPart(index) && !verified.wasChanged(index) && this.#hasBytes(index, offset, bytes);
  }

  #hasBytes(index: number, offset: number, bytes: Uint8Array): boolean {
    const { files, names } = this.#store;
    const there = Buffer.allocUnsafe(bytes.length);
    files.read(names.path(index), offset, there);
    return there.equals(bytes);
  }

  /** An empty file is complete from the start. */
  #needsPart(index: number): boolean {
    const { info, isSequential, isWanted } = this.#store;
    return info.files.lengthOf(index) > 0 && !(isSequential && isWanted(index));
  }

  #newFile(index: number): NewFile {
    const { info, attributes, isWanted } = this.#store;
    const file = attributes.source?.newFile(index) ?? { mode: this.#defaultMode(index) };
    // Most of an unwanted file will never be written.
    return isWanted(index) ? file : { ...file, holes: [{ start: 0, end: info.files.lengthOf(index) }] };
  }

  #completeFile(index: number): NewFile {
    const { source } = this.#store.attributes;
    if (!source) return { mode: this.#defaultMode(index) };
    const { mode, mtimeUs } = source.complete(index);
    return { mode, mtimeUs, folderMode: source.folderModes(index) };
  }

  /** BEP 47 has the attribute x. */
  #defaultMode(index: number): number {
    return this.#store.info.files.isExecutable(index) ? 0o777 : 0o666;
  }

  /** Compares the lengths of a piece's files with the torrent. */
  #compareLengths(piece: number): 'equal' | 'longer' | 'shorter' {
    const { info, files, names } = this.#store;
    let result: 'equal' | 'longer' | 'shorter' = 'equal';
    for (const { file } of this.spansOf(piece)) {
      if (this.#whole.has(file)) continue;
      const bytes = files.length(names.path(file)) ?? 0;
      const length = info.files.lengthOf(file);
      if (bytes === length) this.#whole.add(file);
      else if (bytes > length) result = 'longer';
      else if (result === 'equal') result = 'shorter';
    }
    return result;
  }
}
