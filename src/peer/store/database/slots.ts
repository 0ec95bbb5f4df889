// Each file of a path has a numbered *slot* in FILE and MADE. Its index in the torrent may change with each version, but
// its slot stays with its name. So a version rewrites only the rows of the files that it changes.

import { earlierIndex, type FileRun, runAfter } from '../../../bittorrent/files/file-runs.ts';
import { FILES_PER_ROW } from './database-format.ts';

/** Runs from slots to file indexes, which cover all indexes. Undefined if each file has the slot of its index. */
export type Slots = readonly FileRun[] | undefined;

const SAME_AS_INDEXES: readonly FileRun[] = [{ from: 0, to: 0, count: 2 ** 30 }];

export interface NextSlots {
  readonly slots: Slots;
  /** The files that keep their slots, as runs from these to their new indexes. */
  readonly staying: readonly FileRun[];
}

/** A negative index stands for no file, and is its own slot. */
export function slotOf(slots: Slots, index: number): number {
  return slots && index >= 0 ? earlierIndex(slots, index)! : index;
}

/**
 * Gives the files of the next version their slots. Files that would split the list into runs shorter than a row move
 * instead, which keeps the list short after any number of versions.
 * @param runs the files that both versions have
 * @param count of the next version's files
 */
export function nextSlots(slots: Slots, runs: readonly FileRun[], count: number): NextSlots {
  const staying = runs.flatMap((run) => slotsOfRun(slots ?? SAME_AS_INDEXES, run));
  const long = staying.filter((run) => run.count >= FILES_PER_ROW);
  const free = new FreeSlots(long);
  const all: FileRun[] = [];
  const add = (run: FileRun) => {
    const last = all.at(-1);
    if (last && last.from + last.count === run.from) all[all.length - 1] = { ...last, count: last.count + run.count };
    else all.push(run);
  };
  const fillUpTo = (end: number) => {
    const last = all.at(-1) ?? { from: 0, to: 0, count: 0 };
    const to = last.to + last.count;
    if (end > to) add({ from: free.take(end - to, last.from + last.count), to, count: end - to });
  };
  for (const run of long) {
    fillUpTo(run.to);
    add(run);
  }
  fillUpTo(count);
  return { slots: all.length === 1 && all[0].from === 0 ? undefined : all, staying: long };
}

/** Returns runs from the slots of these files to their new indexes. */
function slotsOfRun(slots: readonly FileRun[], { from, to, count }: FileRun): FileRun[] {
  const parts: FileRun[] = [];
  for (let at = runAfter(slots, from); at < slots.length && slots[at].to < from + count; at++) {
    const first = Math.max(from, slots[at].to);
    const end = Math.min(from + count, slots[at].to + slots[at].count);
    parts.push({ from: slots[at].from + first - slots[at].to, to: to + first - from, count: end - first });
  }
  return parts;
}

class FreeSlots {
  /** In ascending order. The last one has no end. */
  readonly #gaps: { first: number; readonly end: number }[] = [];

  constructor(used: readonly FileRun[]) {
    let first = 0;
    for (const { from, count } of used.toSorted((one, other) => one.from - other.from)) {
      if (from > first) this.#gaps.push({ first, end: from });
      first = from + count;
    }
    this.#gaps.push({ first, end: Number.POSITIVE_INFINITY });
  }

  /** Returns the first of this many consecutive slots: `preferred` if they are free there. */
  take(count: number, preferred: number): number {
    const fitting = this.#gaps.filter(({ first, end }) => end - first >= count);
    const gap = fitting.find(({ first }) => first === preferred) ?? fitting[0];
    gap.first += count;
    return gap.first - count;
  }
}
