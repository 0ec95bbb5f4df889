// The names of pad files (BEP 47). The first of each length has the name that libtorrent gives it, such as `.pad/100`.
// rTorrent refuses a torrent in which two entries have one path, so further ones are `.pad/100-2`, `.pad/100-3` and so on.

import type { SourceFile } from './content-layout.ts';

const PAD_FOLDER = '.pad';

/** @param name without one, `withNamedPads` must follow */
export function padFile(length: number, name?: string): SourceFile {
  return { path: name === undefined ? [] : [PAD_FOLDER, name], length, isPad: true };
}

/** Returns whether a file could have the path of a pad file. Some clients write pad files, and users share them again. */
export function isAmongPads({ path }: SourceFile): boolean {
  return path[0] === PAD_FOLDER;
}

/** Gives each pad file a path that no other entry has. One that has such a path already stays the same object. */
export function withNamedPads(entries: readonly SourceFile[]): SourceFile[] {
  const taken = new Set<string>();
  const pads: number[] = [];
  for (let index = 0; index < entries.length; index++) {
    if (entries[index].isPad) pads.push(index);
    else if (isAmongPads(entries[index])) taken.add(entries[index].path[1]);
  }
  const nameless: number[] = [];
  for (const index of pads) {
    const name = entries[index].path.at(1);
    if (name === undefined || taken.has(name)) nameless.push(index);
    else taken.add(name);
  }
  const named = [...entries];
  /** By length: the highest number that is known to be taken. */
  const numbers = new Map<number, number>();
  for (const index of nameless) {
    const { length } = entries[index];
    let number = (numbers.get(length) ?? 0) + 1;
    while (taken.has(nameOf(length, number))) number++;
    numbers.set(length, number);
    named[index] = padFile(length, nameOf(length, number));
  }
  return named;
}

function nameOf(length: number, number: number): string {
  return number === 1 ? `${length}` : `${length}-${number}`;
}
