import { lstatSync, mkdirSync, statSync } from 'node:fs';
import { sep } from 'node:path';
import { SYSTEM_CLOCK } from '../../runtime/clock.ts';
import { LazySet } from '../../runtime/lazy-collections.ts';
import { requireFolder } from './disk-errors.ts';
import type { FilePath, FollowedLinks } from './file-layer.ts';
import { codeOf } from './system-errors.ts';

/**
 * A path that was found to be a folder is not checked again for this long, which is about the time that a piece of many
 * small files takes. An attacker fast enough to use this gap could also slip in between the check and the opening of a
 * file.
 */
const RECHECK_MS = 5;

/** A file of the content, and the path of the folder that contains it. */
interface FileInFolder {
  readonly path: FilePath;
  readonly folder: string;
}

/**
 * The folders below the download folder. Each must be a real folder, because a link could lead outside. All methods
 * throw `FileError` or the system's error.
 */
export class RealFolders {
  readonly #now: () => number;
  readonly #top: string;
  readonly #follows: FollowedLinks | undefined;
  /** Folders that were checked since `#checkedAtMs` and are not links. */
  readonly #seen = new LazySet<string>();
  /** Folders that were found missing since then, or whose parent was. */
  readonly #missing = new LazySet<string>();
  #checkedAtMs = 0;

  constructor(top: string, follows?: FollowedLinks, now = SYSTEM_CLOCK.now) {
    this.#now = now;
    this.#top = top;
    this.#follows = follows;
  }

  /** Returns whether the user has allowed a link as the name with this index in a path. */
  mayBeLink(depth: number): boolean {
    return this.#follows === 'all' || (this.#follows === 'top' && depth === 0);
  }

  /** Returns whether all folders of the file's path exist. */
  has({ path, folder }: FileInFolder): boolean {
    const now = this.#now();
    if (now - this.#checkedAtMs >= RECHECK_MS) {
      this.forget();
      this.#checkedAtMs = now;
    }
    if (this.#seen.has(folder)) return true;
    if (this.#missing.has(folder)) return false;
    const isThere = this.#inspect(path);
    (isThere ? this.#seen : this.#missing).add(folder);
    return isThere;
  }

  #inspect(path: FilePath): boolean {
    let folder = this.#top;
    for (let depth = 0; depth < path.length - 1; depth++) {
      folder = inside(folder, path[depth]);
      if (this.#seen.has(folder)) continue;
      const stats = (this.mayBeLink(depth) ? statSync : lstatSync)(folder, { throwIfNoEntry: false });
      if (!stats) return false;
      requireFolder(folder, stats);
      this.#seen.add(folder);
    }
    return true;
  }

  /**
   * Creates the missing folders of the file's path.
   * @param changed receives the folders that have new entries
   * @param modeOf see `NewFile.folderMode`
   */
  make(file: FileInFolder, changed: Pick<LazySet<string>, 'add'>, modeOf?: (depth: number) => number): void {
    // A path that was missing may be a link by now, so check again before creating anything.
    this.#missing.clear();
    if (this.has(file)) return;
    this.#missing.clear();
    let folder = this.#top;
    for (const [depth, name] of file.path.slice(0, -1).entries()) {
      const parent = folder;
      folder = inside(parent, name);
      // `has` has just seen all that exist.
      if (this.#seen.has(folder)) continue;
      makeFolder(folder, modeOf?.(depth));
      changed.add(parent);
      this.#seen.add(folder);
    }
  }

  /** Checks every folder again from now on. */
  forget(): void {
    this.#seen.clear();
    this.#missing.clear();
  }
}

/** Names in torrents need no normalizing, which would cost as much as the system call itself. */
function inside(folder: string, name: string): string {
  return folder.endsWith(sep) ? folder + name : folder + sep + name;
}

/** Another program may have been faster. */
function makeFolder(path: string, mode: number | undefined): void {
  try {
    mkdirSync(path, mode);
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
    requireFolder(path, lstatSync(path));
  }
}
