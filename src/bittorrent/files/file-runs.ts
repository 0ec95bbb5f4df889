/** Consecutive files that two versions have in common. Lists of runs are ordered by `to`, and have no overlaps. */
export interface FileRun {
  /** The index of the first one in the earlier version, and in the later one. */
  readonly from: number;
  readonly to: number;
  readonly count: number;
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
    for (let first = to; first < to + count;) {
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

/** Returns the number of files in runs. */
export function countOf(runs: readonly FileRun[]): number {
  return runs.reduce((sum, { count }) => sum + count, 0);
}
