// Puts pad files (BEP 47) between the files of a folder. The first of each length has the name that libtorrent gives it,
// such as `.pad/100`. rTorrent refuses a torrent in which two entries have one path, so further ones are `.pad/100-2`,
// `.pad/100-3` and so on.

import { FLAGS, TOP } from './files/file-columns.ts';
import type { FileRun } from './files/file-runs.ts';
import type { FileTable } from './files/file-table.ts';
import { TableBuilder } from './files/table-builder.ts';

const PAD_FOLDER = '.pad';

/** The entries of a torrent, in terms of a table of its files without pad files. */
export interface Arrangement {
  /** For each entry, the index of its file; for a pad file, its negative length. */
  readonly order: Int32Array;
  /** In the order of the pad files. One that has no name here, or the name of another entry, gets a new one. */
  readonly padNames: readonly (string | undefined)[];
}

/** Returns whether an entry is a pad file that `arranged` has added. */
export function isAddedPad(files: FileTable, index: number): boolean {
  return (files.flagsOf(index) & (FLAGS.pad | FLAGS.unmarked)) === FLAGS.pad;
}

/** Returns the table of a torrent. That is `files` itself if they keep their order. @throws {ContentLayoutError} */
export function arranged(files: FileTable, arrangement: Arrangement): FileTable {
  const { order } = arrangement;
  if (order.every((index, at) => index === at)) return files;
  const names = namesOfPads(files, arrangement).values();
  const table = new TableBuilder();
  const addPadsUpTo = (end: number) => {
    while (table.count < end) {
      table.add({ path: [PAD_FOLDER, names.next().value!], length: -order[table.count], kind: 'pad' });
    }
  };
  for (const { from, to, count } of runsOf(arrangement)) {
    addPadsUpTo(to);
    table.copy(files, from, from + count);
  }
  addPadsUpTo(order.length);
  return table.finish(files.top);
}

/** Returns where the files go: `from` is an index in their table, and `to` one in the torrent. */
export function runsOf({ order }: Arrangement): FileRun[] {
  const runs: FileRun[] = [];
  for (let to = 0; to < order.length; to++) {
    const from = order[to];
    if (from < 0) continue;
    const first = to;
    while (to + 1 < order.length && order[to + 1] === order[to] + 1) to++;
    runs.push({ from, to: first, count: to + 1 - first });
  }
  return runs;
}

function namesOfPads(files: FileTable, { order, padNames }: Arrangement): string[] {
  const lengths = Array.from(
    order.filter((index) => index < 0),
    (index) => -index,
  );
  const taken = namesAmongPads(files);
  const kept = lengths.map((_, at) => {
    const name = padNames[at];
    if (name === undefined || taken.has(name)) return undefined;
    taken.add(name);
    return name;
  });
  /** By length: the highest number that is known to be taken. */
  const numbers = new Map<number, number>();
  const newName = (length: number) => {
    let number = (numbers.get(length) ?? 0) + 1;
    while (taken.has(nameOf(length, number))) number++;
    numbers.set(length, number);
    return nameOf(length, number);
  };
  return lengths.map((length, at) => kept[at] ?? newName(length));
}

/** Some clients write pad files, and users share them again. */
function namesAmongPads(files: FileTable): Set<string> {
  for (let folder = TOP + 1; folder < files.folderCount; folder++) {
    if (files.folderAbove(folder) !== TOP || files.folderName(folder) !== PAD_FOLDER) continue;
    const inside = files.where((index) => files.folderPath(files.folderOf(index))[1] === PAD_FOLDER);
    return new Set(inside.map((index) => files.pathOf(index)[2]));
  }
  return new Set();
}

function nameOf(length: number, number: number): string {
  return number === 1 ? `${length}` : `${length}-${number}`;
}
