// The one comparison of two versions of a folder. Hashing, the delta of an update and the slots in `peer.db` all start here.

import { NO_FOLDER, TOP } from './file-columns.ts';
import { type FileRun, filterRuns } from './file-runs.ts';
import type { FileTable } from './file-table.ts';
import { isLike } from './path-index.ts';

const ABSENT = -2;

/** Returns the entries that have the same kind and the same path in both tables. The first name does not count. */
export function compareTables(earlier: FileTable, later: FileTable): FileRun[] {
  if (earlier.columns.memory === later.columns.memory) {
    return later.length > 0 ? [{ from: 0, to: 0, count: later.length }] : [];
  }
  const folders = new FolderPairs(earlier, later);
  const runs: { from: number; to: number; count: number }[] = [];
  // Most files follow the same file in both tables, and need no search.
  for (let to = 0, expected = 0; to < later.length; to++) {
    const folder = folders.earlierOf(later.folderOf(to));
    if (folder === ABSENT) continue;
    const isExpected = expected < earlier.length && isLike(earlier, expected, folder, later, to);
    const from: number = isExpected ? expected : earlier.pathIndex.findLike(folder, later, to);
    if (from < 0) continue;
    const last = runs.at(-1);
    if (last && isExpected && last.to + last.count === to) last.count++;
    else runs.push({ from, to, count: 1 });
    expected = from + 1;
  }
  return runs;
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
