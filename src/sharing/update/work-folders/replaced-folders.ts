import { readdirSync, readFileSync, rmdirSync, unlinkSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { withEnding } from '../../../bittorrent/repaired-paths.ts';
import { type FileOnDisk, filesBelow, stampOf } from '../../../peer/disk/files-below.ts';
import type { Place } from '../../../peer/disk/place.ts';
import { markOf, whileWritable } from '../../../peer/disk/real-tree.ts';
import { REPLACED_ENDING } from '../../../peer/disk/replaced-names.ts';
import { orNothing } from '../../../peer/disk/system-errors.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import type { Marks } from './hidden-tree.ts';

/** `stampOf` by the path in the download folder. */
type Stamps = Record<string, string>;

/**
 * The visible folders with the files that deliveries have replaced, such as `exam (replaced 2026-03-31)`. Users work in
 * them, so a list in the work folder tells which files are still as the update has left them.
 */
export class ReplacedFolders {
  readonly #place: Place;
  readonly #work: string;
  readonly #list: string;

  /** @param work the main work folder. The folders lie beside it */
  constructor(place: Place, work: string) {
    this.#place = place;
    this.#work = work;
    this.#list = join(work, 'replaced.json');
  }

  /** Their paths. For a download of a single file, they are files. */
  get paths(): string[] {
    const parent = dirname(this.#work);
    const isOurs = (name: string): boolean => {
      const ending = name.match(new RegExp(REPLACED_ENDING, 'g'))?.at(-1);
      return (
        ending !== undefined && [true, false].some((isFile) => withEnding(this.#place.savedAs, ending, isFile) === name)
      );
    };
    const names = orNothing(() => readdirSync(parent)) ?? [];
    return names.filter(isOurs).map((name) => join(parent, name));
  }

  /** Returns the files that nobody has changed or added. @param isShared tells which of `paths` stay whole */
  unchanged(isShared: (path: string) => boolean): FileOnDisk[] {
    const stamps = this.#read();
    const files = this.paths.filter((path) => !isShared(path)).flatMap((path) => [...filesBelow(path)]);
    return files.filter((file) => stamps[this.#keyOf(file)] === stampOf(file));
  }

  /**
   * Lists the files that a switch has just moved into a new folder.
   * @param folder its path in the download folder
   * @param retired the published files, by their former paths
   */
  record(folder: string, retired: Marks): void {
    const marks = new Map(retired);
    const stamps = this.#read();
    for (const file of filesBelow(join(this.#place.folder, folder))) {
      const key = this.#keyOf(file);
      const formerPath = this.#place.savedAs + key.slice(folder.length);
      if (marks.get(formerPath) === markOf(file.path, file.stats)) stamps[key] = stampOf(file);
    }
    if (Object.keys(stamps).length > 0) replaceFileSync(this.#list, JSON.stringify(stamps));
  }

  /** Deletes files from `unchanged`, and the folders that this empties. */
  delete(files: readonly FileOnDisk[]): void {
    const parents = new Set<string>();
    for (const { path } of files) {
      whileWritable(dirname(path), () => unlinkSync(path));
      for (let folder = dirname(path); folder !== dirname(this.#work); folder = dirname(folder)) parents.add(folder);
    }
    // A folder is empty only once those inside it are gone.
    for (const folder of [...parents].sort((a, b) => b.length - a.length)) {
      orNothing(() => whileWritable(dirname(folder), () => rmdirSync(folder)));
    }
  }

  /** Deletes the list, so that all files that are left count as the user's. */
  forget(): void {
    removeFile(this.#list);
  }

  #read(): Stamps {
    return orNothing(() => JSON.parse(readFileSync(this.#list, 'utf8')) as Stamps) ?? {};
  }

  #keyOf({ path }: FileOnDisk): string {
    return relative(this.#place.folder, path).replaceAll(sep, '/');
  }
}
