import { join } from 'node:path';
import type { FileTable } from '../../bittorrent/files/file-table.ts';
import type { Bitfield } from '../../peer/base/bitfield.ts';
import { parentOf } from '../../peer/disk/slashed-paths.ts';
import { EVERYTHING, type WatchedTree } from './change-events.ts';

/** Consecutive entries of the file list that are in one folder. Pad files and unwanted files may be among them. */
interface Run {
  readonly first: number;
  end: number;
}

/**
 * Finds the wanted files of a version by the paths that events name. Each version needs a new index, so it stores
 * ranges of files, and nothing per file.
 */
export class FileIndex implements WatchedTree {
  readonly top: string;
  /** The folders with wanted files in them or below them. */
  readonly folders = new Set<string>();
  readonly #files: FileTable;
  readonly #unwanted: Bitfield;
  /** By the path of the folder. */
  readonly #runs = new Map<string, Run[]>();

  /** @param files with the paths that they have in `folder` */
  constructor(folder: string, files: FileTable, unwanted: Bitfield) {
    this.top = join(folder, files.top);
    this.#files = files;
    this.#unwanted = unwanted;
    let run: Run | undefined;
    for (let index = 0; index < files.length; index++) {
      if (!this.#isWanted(index)) continue;
      if (!run || files.folderOf(run.first) !== files.folderOf(index)) run = this.#beginRun(index);
      run.end = index + 1;
    }
  }

  /** The number of entries that a full scan passes, pad files included. */
  get count(): number {
    return this.#files.length;
  }

  /** Returns the indexes of the files at these paths, and of all files directly in these folders. */
  find(paths: Iterable<string>, folders: readonly string[]): number[] {
    const all = new Set(paths);
    const isFile = this.folders.size === 0;
    if (isFile) return all.has(EVERYTHING) || folders.length > 0 ? this.#filesIn(EVERYTHING) : [];
    const found = folders.flatMap((folder) => this.#filesIn(folder));
    // Some disks report names in another Unicode form than the one that they were given.
    for (const path of [...all]) all.add(path.normalize());
    for (const [folder, inside] of Map.groupBy(all, parentOf)) {
      const names = new Set(inside.map((path) => path.slice(path.lastIndexOf('/') + 1)));
      for (const index of this.#filesIn(folder)) if (names.has(this.#files.nameOf(index))) found.push(index);
    }
    return [...new Set(found)];
  }

  #filesIn(folder: string): number[] {
    const indexes: number[] = [];
    for (const { first, end } of this.#runs.get(folder) ?? []) {
      for (let index = first; index < end; index++) if (this.#isWanted(index)) indexes.push(index);
    }
    return indexes;
  }

  #beginRun(first: number): Run {
    const path = this.#files.pathOf(first);
    const folder = path.slice(1, -1).join('/');
    const run = { first, end: first };
    const runs = this.#runs.get(folder) ?? [];
    runs.push(run);
    this.#runs.set(folder, runs);
    if (path.length > 1) for (let at = folder; !this.folders.has(at); at = parentOf(at)) this.folders.add(at);
    return run;
  }

  #isWanted(index: number): boolean {
    return this.#files.isStored(index) && !this.#unwanted.has(index);
  }
}
