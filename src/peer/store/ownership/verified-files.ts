import { piecesOf } from '../../../bittorrent/content-layout.ts';
import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { LazySet } from '../../../runtime/lazy-collections.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { type FileLayer, type FileState, haveSameTimes, isSameState, timesOf } from '../../disk/file-layer.ts';
import {
  bytesOnDisk,
  changesAt,
  haveSameState,
  isKnown,
  resized,
  type StateChanges,
  type StateTable,
  setState,
  stateIn,
  stateTable,
} from '../../disk/state-table.ts';
import { compareStamp, EDITED, markIn, PROTECTED, USER_MODIFIED } from '../base/file-stamp.ts';
import type { PartNames } from '../base/part-names.ts';
import type { FileStamp, FileStamps } from '../database/database.ts';

const NO_STAMPS: FileStamps = new Map();

/**
 * The state of each file when its pieces were verified. It is recorded before hashing a file and after writing to it,
 * never on exit. So if a file has another state later, another program changed it.
 */
export class VerifiedFiles {
  readonly #files: FileTable;
  readonly #names: PartNames;
  readonly #layer: Pick<FileLayer, 'stat'>;
  /** Nothing is known of a file before the first stat. */
  readonly #states: StateTable;
  /** Indexes of files whose state is not in the database yet. */
  readonly #unsaved: Bitfield;
  /** Indexes of files whose state the readers do not know yet. */
  readonly #unreported: Bitfield;
  /** Indexes of files that another program changed, until the store has decided whether they belong to the user now. */
  readonly #edited = new LazySet<number>();
  /** Those of `#edited` that the database had as user-modified. */
  readonly #modifiedBefore = new LazySet<number>();
  /** Those of `#edited` that no download may write to. */
  readonly #protected = new LazySet<number>();
  #isFinished = false;

  /** @param carried see `PieceStoreOptions`. It becomes this object's own table */
  constructor(files: FileTable, layer: Pick<FileLayer, 'stat'>, names: PartNames, carried?: StateTable) {
    this.#files = files;
    this.#names = names;
    this.#layer = layer;
    this.#states = carried ?? stateTable(files.length);
    this.#unsaved = new Bitfield(files.length);
    this.#unreported = new Bitfield(files.length);
  }

  /** Indexes in the torrent of the files with bytes on disk. */
  get indexes(): number[] {
    return this.#files.where((index) => this.#files.hasBytes(index));
  }

  /**
   * True from the end of a download until something is downloaded again. Edited files are saved as user-modified
   * meanwhile.
   */
  get isFinished(): boolean {
    return this.#isFinished;
  }

  set isFinished(isFinished: boolean) {
    if (isFinished !== this.#isFinished) for (const index of this.#edited) this.#unsaved.add(index);
    this.#isFinished = isFinished;
  }

  /** Indexes of the files for which `isEdited` is true, in order. */
  get edited(): number[] {
    return [...this.#edited].sort((a, b) => a - b);
  }

  /** Returns the latest recorded state. */
  stateOf(index: number): FileState | undefined {
    return stateIn(this.#states, index) ?? undefined;
  }

  /** Returns `bytes` of `stateOf`, at a fraction of the cost. */
  lengthOf(index: number): number | undefined {
    return bytesOnDisk(this.#states, index);
  }

  /** Returns false before the first check of a file, unless it came with its state. */
  isKnown(index: number): boolean {
    return isKnown(this.#states, index);
  }

  /** Returns whether a file has the recorded state in another table too. */
  isAsIn(states: StateTable, index: number): boolean {
    return haveSameState(this.#states, index, states, index);
  }

  /** Returns the recorded states of the files that no other program is known to have changed, except for some. */
  proven(except: Iterable<number>): StateTable {
    const proven = resized(this.#states);
    const missing = this.#files.where((index) => this.isKnown(index) && this.lengthOf(index) === undefined);
    for (const unproven of [missing, this.#edited, except]) for (const index of unproven) setState(proven, index, null);
    return proven;
  }

  /** Returns the states that were recorded since the last call, and those of the files at `indexes`. */
  takeNew(indexes: readonly number[]): StateChanges {
    for (const index of indexes) this.#unreported.add(index);
    if (this.#unreported.count === 0) return changesAt(this.#states, []);
    const changes = changesAt(this.#states, this.#unreported);
    this.#unreported.clear();
    return changes;
  }

  /** Returns a copy of all states. `takeNew` has the later ones. */
  takeAll(): StateTable {
    this.#unreported.clear();
    return resized(this.#states);
  }

  /** Records the state of a file that will be hashed now, or was just written. @throws {FileError} */
  note(index: number, state = this.#stat(index)): FileState | undefined {
    this.#set(index, state);
    return state;
  }

  /** Records the state in which another thread verified the file. */
  accept(index: number, state: FileState): void {
    this.#set(index, state);
    // That thread may know a newer state by the time of the next reply.
    this.#unreported.remove(index);
  }

  #set(index: number, state: FileState | undefined): void {
    const before = stateIn(this.#states, index);
    if (before !== null && isSameState(before, state)) return;
    setState(this.#states, index, state);
    this.#unreported.add(index);
    this.#unsaved.add(index);
  }

  /** Compares the recorded state with the one in the database. @returns whether they are the same */
  recall(index: number, saved: FileStamp | undefined): boolean {
    const mark = markIn(saved?.changed);
    if (mark) this.#edited.add(index);
    if (mark === USER_MODIFIED) this.#modifiedBefore.add(index);
    if (mark === USER_MODIFIED || saved?.changed.startsWith(PROTECTED)) this.#protected.add(index);
    const state = this.stateOf(index);
    if (compareStamp(saved?.changed, state && timesOf(state)) === 'changed') return false;
    if (mark === EDITED && this.#isFinished) this.#unsaved.add(index);
    else this.#unsaved.remove(index);
    return true;
  }

  /** Leaves the former state in the database until the file changes, so that the next run finds the difference too. */
  keepFormerStamp(index: number): void {
    this.#unsaved.remove(index);
  }

  wasTaken(index: number): boolean {
    return this.#modifiedBefore.has(index);
  }

  isEdited(index: number): boolean {
    return this.#edited.has(index);
  }

  /** Remembers an edited file, even across restarts: its new state alone would not show the edit. */
  setEdited(index: number, isEdited: boolean): void {
    if (isEdited === this.#edited.has(index)) return;
    if (isEdited) this.#edited.add(index);
    else for (const set of [this.#edited, this.#modifiedBefore, this.#protected]) set.delete(index);
    this.#unsaved.add(index);
  }

  isProtected(index: number): boolean {
    return this.#protected.has(index);
  }

  /** Marks an edited file for as long as `isEdited` is true, even across restarts. */
  protect(index: number): void {
    if (this.#protected.has(index)) return;
    this.#protected.add(index);
    this.#unsaved.add(index);
  }

  /** Returns whether an existing file has changed since its state was recorded. @throws {FileError} */
  wasChanged(index: number): boolean {
    const state = this.stateOf(index);
    return state !== undefined && !isSameState(state, this.#stat(index));
  }

  /** Returns whether a file is in this state now, which is not the recorded one. @throws {FileError} */
  hasChangedTo(index: number, state: FileState): boolean {
    return !isSameState(state, this.stateOf(index)) && isSameState(state, this.#stat(index));
  }

  /** Returns whether a file has its recorded length and times, whatever its inode. @throws {FileError} */
  hasSameTimes(index: number): boolean {
    return haveSameTimes(this.stateOf(index), this.#stat(index));
  }

  /** Leaves the states of these files out of `save` while `act` runs. */
  withoutSaving(indexes: readonly number[], act: () => void): void {
    const unsaved = indexes.filter((index) => this.#unsaved.remove(index));
    try {
      act();
    } finally {
      for (const index of unsaved) this.#unsaved.add(index);
    }
  }

  /** Passes the unsaved states to `write`. If that throws, the next call passes them again. */
  save(write: (stamps: FileStamps) => void): void {
    write(this.#unsavedStamps());
    this.#unsaved.clear();
  }

  #unsavedStamps(): FileStamps {
    if (this.#unsaved.count === 0) return NO_STAMPS;
    const markOf = (index: number): string => {
      if (!this.#edited.has(index)) return '';
      if (this.#isFinished) return USER_MODIFIED;
      return this.#protected.has(index) ? PROTECTED : EDITED;
    };
    const hasStamp = (index: number) => this.lengthOf(index) !== undefined || markOf(index) === USER_MODIFIED;
    const indexes = [...this.#unsaved].filter(hasStamp);
    const stampOf = (index: number): [number, FileStamp] => {
      const state = this.stateOf(index);
      return [index, { bytes: state?.bytes ?? 0, changed: markOf(index) + (state ? timesOf(state) : '') }];
    };
    return { size: indexes.length, [Symbol.iterator]: () => indexes.values().map(stampOf) };
  }

  #stat(index: number): FileState | undefined {
    return this.#layer.stat(this.#names.path(index));
  }
}

/**
 * Returns the states of the files that have bytes, except those that have changed while they were hashed.
 * @param unreadPieces see `MadeTorrent`. A file that has only such pieces gets no second stat
 * @throws {FileError}
 */
export function stillAsHashed(
  info: ContentInfo,
  layer: Pick<FileLayer, 'stat'>,
  hashed: StateTable,
  unreadPieces?: Uint8Array,
): StateTable {
  const { files } = info;
  const states = resized(hashed, files.length);
  const isAsHashed = (index: number): boolean => {
    if (!files.hasBytes(index) || bytesOnDisk(states, index) === undefined) return false;
    if (piecesOf(info, index).every((piece) => unreadPieces?.[piece] === 1)) return true;
    return isSameState(stateIn(states, index)!, layer.stat(files.pathOf(index)));
  };
  for (let index = 0; index < files.length; index++) if (!isAsHashed(index)) setState(states, index, null);
  return states;
}
