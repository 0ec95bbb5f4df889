import type { ContentFile } from '../../../bittorrent/content-layout.ts';

/** Consecutive files that two versions have in common. Lists of runs are ordered by `to`, and have no overlaps. */
export interface FileRun {
  /** The index of the first one in the earlier version, and in the later one. */
  readonly from: number;
  readonly to: number;
  readonly count: number;
}

/** Searching a list this many times costs about as much as building a map of it. */
const SEARCHES = 16;

/** Finds the stored files of a version by their paths. A few paths need no map of all. */
export class FileFinder {
  readonly #files: readonly ContentFile[];
  /** Undefined marks a path that no file has. */
  readonly #byPath = new Map<string, number | undefined>();
  /** The next file that is sought usually lies near the last one. */
  #last = 0;
  /** How many more files the searches may pass; undefined once `#byPath` has all. */
  #allowance: number | undefined;

  constructor(files: readonly ContentFile[]) {
    this.#files = files;
    this.#allowance = SEARCHES * files.length;
  }

  /** @param path with slashes */
  indexOf(path: string): number | undefined {
    if (this.#allowance === undefined || this.#byPath.has(path)) return this.#byPath.get(path);
    if (this.#allowance > 0) this.#byPath.set(path, this.#search(path.split('/')));
    else {
      for (const [index, file] of this.#files.entries()) {
        if (file.kind === 'file') this.#byPath.set(file.path.join('/'), index);
      }
      this.#allowance = undefined;
    }
    return this.#byPath.get(path);
  }

  #search(names: readonly string[]): number | undefined {
    const files = this.#files;
    for (let step = 0; step < files.length; step++) {
      // Alternately after and before the last one.
      const distance = step % 2 === 0 ? step / 2 : files.length - (step + 1) / 2;
      const index = (this.#last + distance) % files.length;
      if (!hasPath(files[index], names)) continue;
      this.#allowance! -= step + 1;
      this.#last = index;
      return index;
    }
    this.#allowance! -= files.length;
    return undefined;
  }
}

/** Returns the stored files that have the same paths in both versions. */
export function commonRuns(earlier: readonly ContentFile[], later: readonly ContentFile[]): FileRun[] {
  const index = new FileFinder(earlier);
  const runs: FileRun[] = [];
  let expected = 0;
  const isExpected = (to: number) =>
    expected < earlier.length && later[to].kind === 'file' && hasPath(earlier[expected], later[to].path);
  for (let to = 0; to < later.length; ) {
    if (later[to].kind !== 'file') {
      to++;
      continue;
    }
    while (expected < earlier.length && earlier[expected].kind !== 'file') expected++;
    const from = isExpected(to) ? expected : index.indexOf(later[to].path.join('/'));
    if (from === undefined) {
      to++;
      continue;
    }
    const first = to;
    for (expected = from; to < later.length && isExpected(to); expected++) to++;
    runs.push({ from, to: first, count: to - first });
  }
  return runs;
}

/** Returns the parts of runs in which each file passes a test. It gets the file's index in both versions. */
export function filterRuns(runs: readonly FileRun[], isKept: (from: number, to: number) => boolean): FileRun[] {
  const kept: FileRun[] = [];
  for (const { from, to, count } of runs) {
    let first = 0;
    for (let at = 0; at <= count; at++) {
      if (at < count && isKept(from + at, to + at)) continue;
      if (at > first) kept.push({ from: from + first, to: to + first, count: at - first });
      first = at + 1;
    }
  }
  return kept;
}

/** Returns runs without some files. @param indexes in the later version, ascending */
export function withoutFiles(runs: readonly FileRun[], indexes: ArrayLike<number>): FileRun[] {
  const rest: FileRun[] = [];
  let at = 0;
  for (const { from, to, count } of runs) {
    for (let first = to; first < to + count; ) {
      while (at < indexes.length && indexes[at] < first) at++;
      const end = Math.min(to + count, indexes[at] ?? Number.POSITIVE_INFINITY);
      if (end > first) rest.push({ from: from + first - to, to: first, count: end - first });
      first = end + 1;
    }
  }
  return rest;
}

/** Returns the index that a file had in the earlier version; undefined if it is in no run. */
export function earlierIndex(runs: readonly FileRun[], index: number): number | undefined {
  const run = runs[runAfter(runs, index)];
  return run && run.to <= index ? run.from + index - run.to : undefined;
}

/** Returns the position of the first run that ends after an index of the later version. */
export function runAfter(runs: readonly FileRun[], index: number): number {
  let low = 0;
  let high = runs.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (runs[middle].to + runs[middle].count <= index) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns the indexes below `count` of the later version that are in no run. */
export function outsideRuns(runs: readonly FileRun[], count: number): number[] {
  const indexes: number[] = [];
  let index = 0;
  for (const run of runs) {
    while (index < run.to) indexes.push(index++);
    index += run.count;
  }
  while (index < count) indexes.push(index++);
  return indexes;
}

/** Swaps the two versions. */
export function reversedRuns(runs: readonly FileRun[]): FileRun[] {
  return runs.map(({ from, to, count }) => ({ from: to, to: from, count })).sort((one, other) => one.to - other.to);
}

function hasPath({ kind, path }: ContentFile, names: readonly string[]): boolean {
  if (kind !== 'file' || path.length !== names.length) return false;
  if (path === names) return true;
  // Neighbours differ in their last names.
  for (let depth = path.length - 1; depth >= 0; depth--) if (path[depth] !== names[depth]) return false;
  return true;
}
