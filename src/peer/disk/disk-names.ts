import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { ContentLayout } from '../../bittorrent/content-layout.ts';
import { isPlainlyPortable } from '../../bittorrent/files/portable-names.ts';
import { hasName } from '../../bittorrent/files/table-paths.ts';
import { repairedName, repairedPaths } from '../../bittorrent/repaired-paths.ts';
import { isStorable, PORTABLE_PATHS, POSIX_PATHS } from '../../bittorrent/torrent-paths.ts';
import { followsRules, type NameTest, rulesOfDisk } from './disk-rules.ts';
import type { FilePath } from './file-layer.ts';
import { orNothing } from './system-errors.ts';
import { isLikeWorkFolder, mayBeWorkFolder, unlikeWorkFolder } from './tree/own-names.ts';

/** The files of a content that its disk cannot store under their names: their paths inside the content's folder, by file index. */
export type RenamedPaths = ReadonlyMap<number, readonly string[]>;

// Gives other names to the files of a download that its disk cannot store, such as `Part 1: intro.txt` on exFAT. A file that is
// already there keeps its name, so that a download resumes whichever release began it.
//
// No file gets a name of a work folder on its way either, because an update would obey a journal there.

export interface DiskNamesOptions {
  readonly info: ContentLayout;
  /** The download folder. */
  readonly folder: string;
  /** The name of the content's folder there. */
  readonly savedAs: string;
  /** The result of an earlier run. */
  readonly former: RenamedPaths;
  /** Whether an earlier run has stored this very content there. Otherwise a work folder on the disk is a real one. */
  readonly isResumed?: boolean;
  /** For tests. */
  readonly canHold?: NameTest;
}

/** Returns a name that a file or folder can have in this folder: the same one, if possible. */
export function storableName(folder: string, name: string, canHold?: NameTest): string {
  if (isStorable(name, PORTABLE_PATHS) || new Listings(folder).has([name])) return name;
  return repairedName(name, rulesOfDisk(folder, [[name]], canHold));
}

/** Returns the paths of the files that cannot have those of the torrent. */
export function storablePaths(options: DiskNamesOptions): RenamedPaths {
  const { info, folder, savedAs, canHold } = options;
  const former = outsideWorkFolders(options);
  if (!info.isFolder || (former.size === 0 && isPlainlyPortable(info.files))) return former;
  const indexes = [...info.files.stored()];
  const pathOf = (index: number) => former.get(index) ?? info.files.pathOf(index).slice(1);
  const paths = { [Symbol.iterator]: () => indexes.values().map(pathOf) };
  const rules = rulesOfDisk(folder, paths, canHold);
  if ((rules.caseSensitive && rules.windowsNames) || followsRules(paths, rules)) return former;
  const listings = new Listings(join(folder, savedAs));
  const changes = (order: readonly number[]) => {
    const repaired = repairedPaths(order.map(pathOf), rules);
    return new Map(
      order.flatMap((index, at) => (isSamePath(repaired[at], pathOf(index)) ? [] : [[index, repaired[at]]])),
    );
  };
  const isThere = (index: number) => listings.has(pathOf(index));
  // Of two files with the same name, the first keeps it. So those that would lose the name that they have must come first.
  const first = new Set(changes(indexes).keys().filter(isThere));
  const renamed = new Map(former);
  for (const [index, path] of changes([...first, ...indexes.filter((index) => !first.has(index))])) {
    if (!isThere(index)) renamed.set(index, path);
  }
  return renamed;
}

/** Returns `former` itself if no file must move. The files that a resumed download has already stay where they are. */
export function outsideWorkFolders({ info, folder, savedAs, former, isResumed }: DiskNamesOptions): RenamedPaths {
  if (!info.isFolder || !hasName(info.files, isLikeWorkFolder, mayBeWorkFolder)) return former;
  const listings = new Listings(join(folder, savedAs));
  const pathOf = (index: number) => former.get(index) ?? info.files.pathOf(index).slice(1);
  const mustMove = (index: number) =>
    pathOf(index).some(isLikeWorkFolder) && !(isResumed && listings.has(pathOf(index)));
  const { staying = [], moving = [] } = Object.groupBy(info.files.stored(), (index) =>
    mustMove(index) ? 'moving' : 'staying',
  );
  if (moving.length === 0) return former;
  const paths = [...staying.map(pathOf), ...moving.map((index) => pathOf(index).map(unlikeWorkFolder))];
  const repaired = repairedPaths(paths, POSIX_PATHS);
  const renamed = new Map(former);
  for (const [at, index] of [...staying, ...moving].entries()) {
    if (!isSamePath(repaired[at], pathOf(index))) renamed.set(index, repaired[at]);
  }
  return renamed;
}

function isSamePath(one: FilePath, other: FilePath): boolean {
  return one.join('/') === other.join('/');
}

/** Finds files by their exact names. Asking for a path would also find `README` as `readme`. */
class Listings {
  readonly #top: string;
  readonly #names = new Map<string, ReadonlySet<string>>();

  constructor(top: string) {
    this.#top = top;
  }

  has(path: FilePath): boolean {
    return path.every((name, depth) => this.#namesIn(join(this.#top, ...path.slice(0, depth))).has(name));
  }

  #namesIn(folder: string): ReadonlySet<string> {
    // If it cannot be read, it does not exist, or the first write reports the reason.
    const names = this.#names.get(folder) ?? new Set(orNothing(() => readdirSync(folder)));
    this.#names.set(folder, names);
    return names;
  }
}
