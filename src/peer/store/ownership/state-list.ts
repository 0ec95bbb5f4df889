// The states of all files of a content in one text. As objects, they would take more than twice the memory, and much more while they
// pass to another thread.

import type { FileState } from '../../disk/file-layer.ts';
import { type FileRun, filterRuns } from '../versions/file-runs.ts';

const MISSING = '-';
/** Short texts are joined early, so that few of them exist at a time. */
const JOINED_TOGETHER = 256;

export interface StateList {
  readonly text: string;
  /** By file index: where its entry ends in `text`. */
  readonly ends: Uint32Array;
}

/** @param stateOf is called once for each file, in order. It returns undefined for a missing file, and null for a file that is not in the list */
export function listStates(count: number, stateOf: (index: number) => FileState | undefined | null): StateList {
  const ends = new Uint32Array(count);
  const parts: string[] = [];
  const entries: string[] = [];
  for (let index = 0, end = 0; index < count; index++) {
    const state = stateOf(index);
    const entry = entryOf(state);
    end += entry.length;
    ends[index] = end;
    if (entries.push(entry) === JOINED_TOGETHER) parts.push(entries.splice(0).join(''));
  }
  return { text: [...parts, ...entries].join(''), ends };
}

/** Returns what `stateOf` has returned for a file. */
export function stateIn(list: StateList, index: number): FileState | undefined | null {
  const entry = entryIn(list, index);
  if (entry === '') return null;
  if (entry === MISSING) return undefined;
  const inodeAt = entry.indexOf(' ') + 1;
  const changedAt = entry.indexOf(' ', inodeAt) + 1;
  const bytes = Number(entry.slice(0, inodeAt - 1));
  return { bytes, changed: entry.slice(changedAt), inode: entry.slice(inodeAt, changedAt - 1) };
}

/**
 * Like `listStates`, but takes most files from an earlier list.
 * @param stateOf is called for the other files
 */
export function spliceStates(
  earlier: StateList,
  runs: readonly FileRun[],
  count: number,
  stateOf: (index: number) => FileState | undefined | null,
): StateList {
  const ends = new Uint32Array(count);
  // Joining is put off until the text is read, and a list without changes keeps its text.
  let text = '';
  let index = 0;
  for (const run of [...runs, { from: 0, to: count, count: 0 }]) {
    for (; index < run.to; index++) {
      text += entryOf(stateOf(index));
      ends[index] = text.length;
    }
    const shift = text.length - startOf(earlier, run.from);
    for (let at = 0; at < run.count; at++) ends[index++] = earlier.ends[run.from + at] + shift;
    text += textOf(earlier, run.from, run.count);
  }
  return { text, ends };
}

/** Returns the parts of runs whose files are in both lists, with the same states. */
export function sameStates(earlier: StateList, later: StateList, runs: readonly FileRun[]): FileRun[] {
  const same: FileRun[] = [];
  const compare = ({ from, to, count }: FileRun): void => {
    if (textOf(earlier, from, count) === textOf(later, to, count)) same.push({ from, to, count });
    else if (count > 1) {
      const half = count >>> 1;
      compare({ from, to, count: half });
      compare({ from: from + half, to: to + half, count: count - half });
    }
  };
  for (const run of runs) compare(run);
  // Equal texts may still be divided differently.
  return filterRuns(same, (from, to) => lengthOf(earlier, from) === lengthOf(later, to) && hasEntry(later, to));
}

export function hasEntry(list: StateList, index: number): boolean {
  return index < list.ends.length && lengthOf(list, index) > 0;
}

function lengthOf(list: StateList, index: number): number {
  return list.ends[index] - startOf(list, index);
}

function textOf(list: StateList, first: number, count: number): string {
  return list.text.slice(startOf(list, first), startOf(list, first + count));
}

function startOf({ ends }: StateList, index: number): number {
  return index === 0 ? 0 : ends[index - 1];
}

/** Returns a list with only some of the files. */
export function filterStates(list: StateList, isKept: (index: number) => boolean): StateList {
  const ends = new Uint32Array(list.ends.length);
  const parts: string[] = [];
  let [keptFrom, dropped] = [0, 0];
  for (let index = 0, start = 0; index < ends.length; start = list.ends[index++]) {
    const end = list.ends[index];
    if (end > start && !isKept(index)) {
      parts.push(list.text.slice(keptFrom, start));
      keptFrom = end;
      dropped += end - start;
    }
    ends[index] = end - dropped;
  }
  return { text: parts.join('') + list.text.slice(keptFrom), ends };
}

/** Returns the text of a file in the list; '' if it is not in there. Equal states have equal texts. */
export function entryIn({ text, ends }: StateList, index: number): string {
  return index < ends.length ? text.slice(index === 0 ? 0 : ends[index - 1], ends[index]) : '';
}

export function entryOf(state: FileState | undefined | null): string {
  return state ? `${state.bytes} ${state.inode} ${state.changed}` : state === undefined ? MISSING : '';
}
