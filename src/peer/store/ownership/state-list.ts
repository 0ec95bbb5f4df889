// The states of all files of a content in one text. As objects, they would take more than twice the memory, and much more while they
// pass to another thread.

import type { FileState } from '../../disk/file-layer.ts';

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

/** Consecutive files that two lists have in common. */
export interface FileRun {
  /** The index of the first one in the earlier list, and in the later one. */
  readonly from: number;
  readonly to: number;
  readonly count: number;
}

/**
 * Like `listStates`, but takes most files from an earlier list.
 * @param runs ordered by `to`, without overlaps
 * @param stateOf is called for the other files
 */
export function spliceStates(
  earlier: StateList,
  runs: readonly FileRun[],
  count: number,
  stateOf: (index: number) => FileState | undefined | null,
): StateList {
  const ends = new Uint32Array(count);
  const parts: string[] = [];
  let end = 0;
  let index = 0;
  for (const run of [...runs, { from: 0, to: count, count: 0 }]) {
    for (; index < run.to; index++) {
      const entry = entryOf(stateOf(index));
      parts.push(entry);
      end += entry.length;
      ends[index] = end;
    }
    const text = textOf(earlier, run.from, run.count);
    const shift = end - startOf(earlier, run.from);
    for (let at = 0; at < run.count; at++) ends[index++] = earlier.ends[run.from + at] + shift;
    parts.push(text);
    end += text.length;
  }
  return { text: parts.join(''), ends };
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
