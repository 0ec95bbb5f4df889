import type { ContentFile } from '../../../bittorrent/content-layout.ts';
import { LazySet } from '../../../runtime/lazy-collections.ts';
import { type FileLayer, type FileState, isSameState } from '../../disk/file-layer.ts';
import type { FileStamp, FileStamps } from '../database.ts';
import type { PartNames } from '../part-names.ts';
import { filterRuns } from '../versions/file-runs.ts';
import { compareStamp, EDITED, markIn, USER_MODIFIED } from './file-stamp.ts';
import type { FileStates } from './sealed-files.ts';
import {
  entryIn,
  entryOf,
  filterStates,
  hasEntry,
  listStates,
  type StateList,
  spliceStates,
  stateIn,
} from './state-list.ts';

/** See `ChunkStoreOptions`. */
interface KnownStates {
  readonly carried?: StateList | undefined;
  readonly hashed?: StateList | undefined;
}

/** The first look at a file found the state that it has in `hashed`. The readers learn it from `takeList`. */
const AS_HASHED = 'as hashed';
const NO_STAMPS: FileStamps = new Map();

/**
 * The state of each file when its chunks were verified. It is recorded before hashing a file and after writing to it,
 * never on exit. So if a file has another state later, another program changed it.
 */
export class VerifiedFiles {
  /** Indexes in the torrent of the files with bytes on disk. */
  readonly indexes: readonly number[];
  readonly #names: PartNames;
  readonly #layer: Pick<FileLayer, 'stat'>;
  readonly #carried: StateList | undefined;
  readonly #hashed: StateList | undefined;
  /** By file index; undefined if there was no file, and null before the first look. */
  readonly #states: (FileState | typeof AS_HASHED | undefined | null)[];
  /** Indexes of files whose state is not in the database yet. */
  readonly #unsaved = new LazySet<number>();
  /** Indexes of files whose state the readers do not know yet. */
  readonly #unreported = new LazySet<number>();
  /** Indexes of files that another program changed, until the store has decided whether they belong to the user now. */
  readonly #edited = new LazySet<number>();
  /** Those of `#edited` that the database had as user-modified. */
  readonly #modifiedBefore = new LazySet<number>();
  #isFinished = false;

  constructor(
    all: readonly ContentFile[],
    layer: Pick<FileLayer, 'stat'>,
    names: PartNames,
    { carried, hashed }: KnownStates = {},
  ) {
    this.#carried = carried;
    this.#hashed = carried ? undefined : hashed;
    this.#names = names;
    this.#states = new Array(all.length).fill(null);
    this.#layer = layer;
    const indexes: number[] = [];
    for (let index = 0; index < all.length; index++) {
      if (all[index].kind === 'file' && all[index].length > 0) indexes.push(index);
    }
    this.indexes = indexes;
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
    return this.#recorded(index) ?? undefined;
  }

  /** Returns whether a file came with its state, and was not looked at when the content was opened. */
  isCarried(index: number): boolean {
    return this.#carried !== undefined && hasEntry(this.#carried, index);
  }

  /** Returns the recorded states of the files that no other program is known to have changed, except for some. */
  proven(except: ReadonlySet<number>): StateList {
    const count = this.#states.length;
    const isProven = (index: number) => !except.has(index) && !this.#edited.has(index);
    const given = this.#carried ?? this.#hashed;
    const asGiven = this.#carried ? null : AS_HASHED;
    const all = given ? [{ from: 0, to: 0, count }] : [];
    const unchanged = filterRuns(all, (index) => this.#states[index] === asGiven && isProven(index));
    const stateOf = (index: number) => (isProven(index) && this.stateOf(index)) || null;
    return given ? spliceStates(given, unchanged, count, stateOf) : listStates(count, stateOf);
  }

  #recorded(index: number): FileState | undefined | null {
    const state = this.#states[index];
    if (state === AS_HASHED) return stateIn(this.#hashed!, index);
    return state === null && this.#carried ? stateIn(this.#carried, index) : state;
  }

  /** Returns the states that were recorded since the last call, and those of the files at `indexes`. */
  takeNew(indexes: readonly number[]): FileStates {
    for (const index of indexes) this.#unreported.add(index);
    const states = new Map<number, FileState | undefined>();
    for (const index of this.#unreported) states.set(index, this.stateOf(index));
    this.#unreported.clear();
    return states;
  }

  /** Returns the states of most files after the content was opened. `takeNew` has the others. */
  takeList(): StateList {
    if (this.#carried) return this.#carried;
    if (this.#hashed) return filterStates(this.#hashed, (index) => this.#states[index] === AS_HASHED);
    const list = listStates(this.#states.length, (index) => (this.#unreported.has(index) ? this.stateOf(index) : null));
    this.#unreported.clear();
    return list;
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
    this.#unreported.delete(index);
  }

  #set(index: number, state: FileState | undefined): void {
    const before = this.#recorded(index);
    if (before !== null && isSameState(before, state)) return;
    const isAsHashed = before === null && state && this.#hashed && entryOf(state) === entryIn(this.#hashed, index);
    this.#states[index] = isAsHashed ? AS_HASHED : state;
    if (!isAsHashed) this.#unreported.add(index);
    this.#unsaved.add(index);
  }

  /** Compares the recorded state with the one in the database. @returns whether they are the same */
  recall(index: number, saved: FileStamp | undefined): boolean {
    const mark = markIn(saved?.changed);
    if (mark) this.#edited.add(index);
    if (mark === USER_MODIFIED) this.#modifiedBefore.add(index);
    if (compareStamp(saved?.changed, this.stateOf(index)?.changed) === 'changed') return false;
    if (mark === EDITED && this.#isFinished) this.#unsaved.add(index);
    else this.#unsaved.delete(index);
    return true;
  }

  /** Leaves the former state in the database until the file changes, so that the next run finds the difference too. */
  keepFormerStamp(index: number): void {
    this.#unsaved.delete(index);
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
    else for (const set of [this.#edited, this.#modifiedBefore]) set.delete(index);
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
    const state = this.stateOf(index);
    const now = this.#stat(index);
    return state?.bytes === now?.bytes && state?.changed === now?.changed;
  }

  /** Leaves the states of these files out of `save` while `act` runs. */
  withoutSaving(indexes: readonly number[], act: () => void): void {
    const unsaved = indexes.filter((index) => this.#unsaved.delete(index));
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
    if (this.#unsaved.size === 0) return NO_STAMPS;
    const markOf = (index: number) => (!this.#edited.has(index) ? '' : this.#isFinished ? USER_MODIFIED : EDITED);
    const indexes = [...this.#unsaved].filter((index) => this.stateOf(index) || markOf(index) === USER_MODIFIED);
    indexes.sort((a, b) => a - b);
    const stampOf = (index: number): [number, FileStamp] => {
      const state = this.stateOf(index);
      return [index, { bytes: state?.bytes ?? 0, changed: markOf(index) + (state?.changed ?? '') }];
    };
    return { size: indexes.length, [Symbol.iterator]: () => indexes.values().map(stampOf) };
  }

  #stat(index: number): FileState | undefined {
    return this.#layer.stat(this.#names.path(index));
  }
}

/** Looks at the files that have bytes, and returns the states of those that have not changed. @throws {FileError} */
export function stillAsHashed(
  all: readonly ContentFile[],
  layer: Pick<FileLayer, 'stat'>,
  hashed: StateList,
): StateList {
  return filterStates(hashed, (index) => {
    const { kind, length, path } = all[index];
    const state = kind === 'file' && length > 0 ? layer.stat(path) : undefined;
    return state !== undefined && entryOf(state) === entryIn(hashed, index);
  });
}
