import { type FileOnDisk, filesBelow, stampOf } from '../disk/files-below.ts';
import type { DeletedKind, PlannedFile } from './storage-messages.ts';

/** The unit of `Stats.blocks`. */
const BLOCK_BYTES = 512n;

/** Collects the files that a removal deletes, each one once. */
export class PlannedFiles {
  readonly #byPath = new Map<string, PlannedFile>();
  /** The versions of `--atomic` have several names for one file, and its size counts once. */
  readonly #counted = new Set<string>();

  get all(): PlannedFile[] {
    return [...this.#byPath.values()];
  }

  has(path: string): boolean {
    return this.#byPath.has(path);
  }

  /** Adds a file, or all files in a folder. */
  addPath(kind: DeletedKind, path: string): void {
    this.add(kind, filesBelow(path));
  }

  add(kind: DeletedKind, files: Iterable<FileOnDisk>): void {
    for (const { path, stats } of files) {
      if (this.has(path)) continue;
      const identity = stats.nlink > 1n ? `${stats.dev} ${stats.ino}` : path;
      // An unfinished file has its full length from the start, even if it is nearly empty.
      const used = stats.blocks * BLOCK_BYTES;
      const isSparse = (kind === 'part' || kind === 'work') && used < stats.size;
      const size = this.#counted.has(identity) ? 0 : Number(isSparse ? used : stats.size);
      this.#byPath.set(path, { path, size, kind, stamp: stampOf({ path, stats }) });
      this.#counted.add(identity);
    }
  }
}
