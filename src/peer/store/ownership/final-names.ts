import { LazyMap } from '../../../runtime/lazy-collections.ts';
import { companionsOf, databaseOf } from '../../disk/databases/database-files.ts';
import { FileError, type FileState, isSameState } from '../../disk/file-layer.ts';
import { unlessFileError } from '../base/unless-file-error.ts';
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
  locate(index: number): void {
    const { info, files, names, own, verified } = this.#store;
    const part = files.identify(names.partPath(index));
    const isLeftOver = part !== undefined && this.#hasBothNames(index, part);
    if (isLeftOver) files.remove(names.partPath(index));
    // An abandoned download must not hide the file that the user shares.
    const isIgnored = part && own.isShared && this.#stateAtName(index) && !this.isGivenUp(index);
    // The replacement of a file that the user has given up may have no piece yet.
    names.setPart(index, part ? !isLeftOver && !isIgnored : this.isGivenUp(index));
    if (part && names.isPart(index) && !part.isOfStranger) own.foundPart(index);
    if (info.files.lengthOf(index) > 0) verified.note(index);
  }

  /**
   * Checks that a part will be able to take its name.
   * @param overwrite allows replacing the file that has the name now
   * @throws {FileError} FILE_EXISTS
   */
  requireFree(index: number, overwrite: boolean): void {
    if (overwrite) this.giveUp(index);
    else if (this.#stateAtName(index) && !this.isGivenUp(index) && !this.#hasBothNames(index)) throw this.#taken(index);
  }

  /** Allows replacing the file that has the final name now. */
  giveUp(index: number): void {
    const state = this.#stateAtName(index);
    if (state) this.#givenUp.set(index, state);
  }

  /** Withdraws that permission. */
  keep(index: number): void {
    this.#givenUp.delete(index);
  }

  isGivenUp(index: number): boolean {
    const state = this.#givenUp.get(index);
    return state !== undefined && isSameState(state, this.#stateAtName(index));
  }

  /**
   * Returns the files of the torrent that must take their names together with this one: a database that the user has
   * given up, and then its logs. Empty for any other file.
   */
  databaseWith(index: number): number[] {
    if (this.#givenUp.size === 0) return [];
    const { files } = this.#store.info;
    const path = files.textOf(index);
    const database = databaseOf(path) ?? path;
    const members = [database, ...companionsOf(database)].flatMap((each) => files.indexOf(each) ?? []);
    const isDatabase = members.length > 1 && files.textOf(members[0]) === database;
    return isDatabase && members.some((each) => this.#givenUp.has(each)) ? members : [];
  }

  /**
   * Like `take`, for all of these or for none. No crash leaves a database with the log of another.
   * @param parts those of `databaseWith` that are complete parts, in that order
   * @throws {FileError} also DATABASE_OPEN and FILE_OPEN
   */
  takeDatabase(parts: readonly number[]): void {
    const { info, files, names } = this.#store;
    const [database] = this.databaseWith(parts[0]);
    for (const index of parts) this.requireFree(index, false);
    for (const index of new Set([database, ...parts])) {
      files.requireReplaceable?.(info.files.pathOf(index), names.path(index));
    }
    const oldLogs = parts.filter((index) => index !== database && this.isGivenUp(index));
    for (const index of oldLogs) files.remove(info.files.pathOf(index));
    for (const index of parts) {
      files.sync([]);
      this.take(index);
    }
  }

  /** Renames a part. The caller must have checked for edits, and must save the new state. @throws {FileError} FILE_EXISTS */
  take(index: number): void {
    const { info, files, names, own, verified } = this.#store;
    // Renaming one name of a file to another does nothing.
    const replaces = this.isGivenUp(index) && !this.#hasBothNames(index);
    if (!names.rename(index, (from, to) => files.rename(from, to, replaces) || this.#finishRename(index))) {
      throw this.#taken(index);
    }
    this.#givenUp.delete(index);
    own.renamed(index);
    // Renaming changes the time of the last change.
    if (info.files.lengthOf(index) > 0) verified.note(index);
  }

  /** The other files can still arrive if this one stays a part. `finishFiles` tries again, and reports the reason. */
  tryToTake(index: number): void {
    if (this.databaseWith(index).length === 0) unlessFileError(() => this.take(index));
  }

  /** A crash or a disk error in the middle of `renameIfFree` leaves a file with both names. */
  #hasBothNames(index: number, part = this.#store.files.identify(this.#store.names.partPath(index))): boolean {
    const { files, names } = this.#store;
    return part?.links === 2 && isSameState(files.stat(names.partPath(index)), this.#stateAtName(index));
  }

  /** @returns false if another file has the final name */
  #finishRename(index: number): boolean {
    const { files, names } = this.#store;
    if (!this.#hasBothNames(index)) return false;
    files.remove(names.partPath(index));
    return true;
  }

  #stateAtName(index: number): FileState | undefined {
    return this.#store.files.stat(this.#store.info.files.pathOf(index));
  }

  #taken(index: number): FileError {
    const name = this.#store.info.files.textOf(index);
    const why = this.#givenUp.has(index) ? 'was changed after you allowed replacing it' : NOT_OURS;
    return new FileError('FILE_EXISTS', name, `${name} ${why}; move it away`);
  }
}
