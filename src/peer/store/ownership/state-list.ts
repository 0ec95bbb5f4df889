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
export function listStates(count: number, stateOf: (place: number) => FileState | undefined | null): StateList {
  const ends = new Uint32Array(count);
  const parts: string[] = [];
  const entries: string[] = [];
  for (let place = 0, end = 0; place < count; place++) {
    const state = stateOf(place);
    const entry = state ? `${state.bytes} ${state.inode} ${state.changed}` : state === undefined ? MISSING : '';
    end += entry.length;
    ends[place] = end;
    if (entries.push(entry) === JOINED_TOGETHER) parts.push(entries.splice(0).join(''));
  }
  return { text: [...parts, ...entries].join(''), ends };
}

/** Returns what `stateOf` has returned for a file. */
export function stateIn({ text, ends }: StateList, place: number): FileState | undefined | null {
  const entry = place < ends.length ? text.slice(place === 0 ? 0 : ends[place - 1], ends[place]) : '';
  if (entry === '') return null;
  if (entry === MISSING) return undefined;
  const inodeAt = entry.indexOf(' ') + 1;
  const changedAt = entry.indexOf(' ', inodeAt) + 1;
  const bytes = Number(entry.slice(0, inodeAt - 1));
  return { bytes, changed: entry.slice(changedAt), inode: entry.slice(inodeAt, changedAt - 1) };
}
