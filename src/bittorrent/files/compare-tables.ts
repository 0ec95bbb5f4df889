// The one comparison of two versions of a folder. Hashing, the delta of an update and the slots in `peer.db` all start here.

import { KIND_FLAGS, NO_FOLDER, TOP } from './file-columns.ts';
import { type FileRun, filterRuns } from './file-runs.ts';
import type { FileTable } from './file-table.ts';
import { isLike } from './path-index.ts';

const ABSENT = -2;
/** The names of this many files are compared in one native call. */
const BLOCK_FILES = 128;

/** Returns the entries that have the same kind and the same path in both tables. The first name does not count. */
export function compareTables(earlier: FileTable, later: FileTable): FileRun[] {
  if (earlier.columns.memory === later.columns.memory) {
    return later.length > 0 ? [{ from: 0, to: 0, count: later.length }] : [];
  }
  const folders = new FolderPairs(earlier, later);
  const runs: { from: number; to: number; count: number }[] = [];
  // Most files follow the same file in both tables, and need no search.
  let expected = 0;
  const add = (from: number, to: number, count: number) => {
    const last = runs.at(-1);
    if (last && from === expected && last.to + last.count === to) last.count += count;
    else runs.push({ from, to, count });
    expected = from + count;
  };
  const addIfFound = (to: number) => {
    const folder = folders.earlierOf(later.folderOf(to));
    if (folder === ABSENT) return;
    const isExpected = expected < earlier.length && isLike(earlier, expected, folder, later, to);
    const from = isExpected ? expected : earlier.pathIndex.findLike(folder, later, to);
    if (from >= 0) add(from, to, 1);
  };
  for (let first = 0; first < later.length; first += BLOCK_FILES) {
    const count = Math.min(BLOCK_FILES, later.length - first);
    if (isRun(earlier, later, folders, { from: expected, to: first, count })) add(expected, first, count);
    else for (let to = first; to < first + count; to++) addIfFound(to);
  }
  return runs;
}

function isRun(earlier: FileTable, later: FileTable, folders: FolderPairs, { from, to, count }: FileRun): boolean {
  if (from + count > earlier.length) return false;
  const shift = earlier.nameStart(from) - later.nameStart(to);
  for (let at = 0; at < count; at++) {
    if (earlier.nameStart(from + at + 1) - later.nameStart(to + at + 1) !== shift) return false;
    if (earlier.folderOf(from + at) !== folders.earlierOf(later.folderOf(to + at))) return false;
    if ((earlier.flagsOf(from + at) & KIND_FLAGS) !== (later.flagsOf(to + at) & KIND_FLAGS)) return false;
  }
  const start = later.nameStart(to);
  const end = later.nameStart(to + count);
  return later.names.compare(earlier.names, start + shift, end + shift, start, end) === 0;
}

/** Like `compareTables`, without pad files and links. */
export function commonFiles(earlier: FileTable, later: FileTable): FileRun[] {
  return filterRuns(compareTables(earlier, later), (_, to) => later.isStored(to));
}

/** Returns whether two tables have the same entries in the same order. */
export function areSameTables(one: FileTable, other: FileTable): boolean {
  if (one.length !== other.length || one.size !== other.size) return false;
  const inPlace = filterRuns(
    compareTables(one, other),
    (from, to) => from === to && one.lengthOf(to) === other.lengthOf(to) && one.flagsOf(to) === other.flagsOf(to),
  );
  return (inPlace.at(0)?.count ?? 0) === one.length;
}

class FolderPairs {
  readonly #earlier: FileTable;
  readonly #later: FileTable;
  /** By the number in the later table. */
  readonly #numbers: Int32Array;

  constructor(earlier: FileTable, later: FileTable) {
    this.#earlier = earlier;
    this.#later = later;
    this.#numbers = new Int32Array(later.folderCount);
    for (let folder = TOP + 1, expected = folder; folder < later.folderCount; folder++) {
      this.#numbers[folder] = this.#find(folder, expected);
      if (this.#numbers[folder] !== ABSENT) expected = this.#numbers[folder] + 1;
    }
  }

  /** Returns the number that a folder of the later table has in the earlier one, or ABSENT. */
  earlierOf(folder: number): number {
    return folder === NO_FOLDER ? NO_FOLDER : this.#numbers[folder];
  }

  #find(folder: number, expected: number): number {
    const earlier = this.#earlier;
    const later = this.#later;
    const above = this.#numbers[later.folderAbove(folder)];
    if (above === ABSENT) return ABSENT;
    const node = later.length + folder;
    if (expected < earlier.folderCount && isLike(earlier, earlier.length + expected, above, later, node))
      return expected;
    const found = earlier.pathIndex.findLike(above, later, node);
    return found < 0 ? ABSENT : found - earlier.length;
  }
}
