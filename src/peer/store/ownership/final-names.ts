import { LazyMap } from '../../../runtime/lazy-collections.ts';
import { FileError, type FileState, isSameState } from '../../disk/file-layer.ts';
import type { StoreFiles } from './file-edits.ts';
import { NOT_OURS } from './own-files.ts';

/**
 * Gives parts their final names. That never replaces a file, except one that the user has given up and not changed since. The disk
 * alone says which name a file has, so a crash cannot make the database disagree with it.
 *
 * Methods take a file's index in the torrent, and throw `FileError`.
 */
export class FinalNames {
  readonly #store: StoreFiles;
  /** The states of the user's files that may be replaced. */
  readonly #givenUp = new LazyMap<number, FileState>();

  constructor(options: StoreFiles) {
    this.#store = options;
  }

  /** Finds out whether a file is a part, and records its state. */
  locate(place: number): void {
    const { info, files, names, own, verified } = this.#store;
    const part = files.identify(names.partPath(place));
    const isLeftOver = part?.links === 2 && isSameState(files.stat(names.partPath(place)), this.#stateAtName(place));
    if (isLeftOver) files.remove(names.partPath(place));
    // An abandoned download must not hide the file that the user shares.
    const isIgnored = part && own.isShared && this.#stateAtName(place) && !this.isGivenUp(place);
    names.setPart(place, part !== undefined && !isLeftOver && !isIgnored);
    if (names.isPart(place) && !part?.isOfStranger) own.foundPart(place);
    if (info.files[place].length > 0) verified.note(place);
  }

  /**
   * Checks that a part will be able to take its name.
   * @param overwrite allows replacing the file that has the name now
   * @throws {FileError} FILE_EXISTS
   */
  requireFree(place: number, overwrite: boolean): void {
    if (overwrite) this.giveUp(place);
    else if (this.#stateAtName(place) && !this.isGivenUp(place)) throw this.#taken(place);
  }

  /** Allows replacing the file that has the final name now. */
  giveUp(place: number): void {
    const state = this.#stateAtName(place);
    if (state) this.#givenUp.set(place, state);
  }

  /** Withdraws that permission. */
  keep(place: number): void {
    this.#givenUp.delete(place);
  }

  isGivenUp(place: number): boolean {
    const state = this.#givenUp.get(place);
    return state !== undefined && isSameState(state, this.#stateAtName(place));
  }

  /** Renames a part. The caller must have looked for edits, and must save the new state. @throws {FileError} FILE_EXISTS */
  take(place: number): void {
    const { info, files, names, own, verified } = this.#store;
    const replaces = this.isGivenUp(place);
    if (!names.rename(place, (from, to) => files.rename(from, to, replaces))) throw this.#taken(place);
    this.#givenUp.delete(place);
    own.renamed(place);
    // Renaming changes the time of the last change.
    if (info.files[place].length > 0) verified.note(place);
  }

  #stateAtName(place: number): FileState | undefined {
    return this.#store.files.stat(this.#store.info.files[place].path);
  }

  #taken(place: number): FileError {
    const name = this.#store.info.files[place].path.join('/');
    const why = this.#givenUp.has(place) ? 'was changed after you allowed replacing it' : NOT_OURS;
    return new FileError('FILE_EXISTS', name, `${name} ${why}; move it away`);
  }
}
