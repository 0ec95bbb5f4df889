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
