import { pieceBytes, piecesOf } from '../../../bittorrent/content-layout.ts';
import { LazyMap, LazySet } from '../../../runtime/lazy-collections.ts';
import { type FileState, isSameState } from '../../disk/file-layer.ts';
import type { FileEdits, StoreFiles } from './file-edits.ts';

/**
 * Files that must not be written to, and may have the right bytes already. Hashing cannot tell, because they share
 * pieces with files that are missing or wrong. So they are compared with these pieces as those arrive.
 *
 * Methods take a file's index in the torrent, and throw `FileError`.
 */
export class PossibleCopies {
  readonly #store: StoreFiles;
  readonly #edits: FileEdits;
  readonly #indexes = new LazySet<number>();
  /** The states in which files failed a comparison. Without them, each retry would download the piece again. */
  readonly #different = new LazyMap<number, FileState | undefined>();

  constructor(store: StoreFiles, edits: FileEdits) {
    this.#store = store;
    this.#edits = edits;
  }

  has(index: number): boolean {
    return this.#indexes.has(index);
  }

  /** Call this before the files are surveyed again. */
  clear(): void {
    this.#indexes.clear();
  }

  /** Adds a file that would be in the way, unless it is known to differ. @returns whether it was added */
  admit(index: number): boolean {
    const { own } = this.#store;
    if (!this.#mayBeRight(index)) return false;
    // The record of an earlier file at this path must not make this one deletable.
    if (!own.isFound(index) && !own.isMade(index)) own.giveBack(index);
    this.#indexes.add(index);
    return true;
  }

  /** Takes note that a file has other bytes than a verified piece. */
  differs(index: number): void {
    this.#different.set(index, this.#store.verified.stateOf(index));
  }

  #mayBeRight(index: number): boolean {
    const { info, files, names, rows, own, verified } = this.#store;
    const path = info.files.pathOf(index);
    const length = info.files.lengthOf(index);
    if (length === 0 || own.isShared || names.isPart(index)) return false;
    const state = files.stat(path);
    if (state?.bytes !== length || isSameState(this.#different.get(index), state)) return false;
    if (this.#edits.isSpoiled(index)) return false;
    // A file that another program has touched is taken for edited, unless a deleted neighbour explains the loss.
    const isProtected = this.#edits.isProtected(index);
    const mayBeCause = (other: number): boolean => !isProtected || names.isPart(other) || !verified.stateOf(other);
    return piecesOf(info, index).every((piece) => rows.have.has(piece) || this.#isShared(piece, index, mayBeCause));
  }

  /** Returns whether a piece of a file reaches into another one, which may be the reason why it is missing. */
  #isShared(piece: number, index: number, mayBeCause: (other: number) => boolean): boolean {
    const { info } = this.#store;
    const start = piece * info.pieceLength;
    const end = start + pieceBytes(info, piece);
    const counts = (other: number): boolean => info.files.hasBytes(other) && mayBeCause(other);
    for (let next = index + 1; next < info.files.length && info.files.offsetOf(next) < end; next++) {
      if (counts(next)) return true;
    }
    for (let after = index; info.files.offsetOf(after) > start; after--) {
      if (counts(after - 1)) return true;
    }
    return false;
  }
}
