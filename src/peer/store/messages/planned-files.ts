import { filesBelow, stampOf } from '../../disk/files-below.ts';
import type { DeletedKind, PlannedFile } from './storage-messages.ts';

/** The unit of `Stats.blocks`. */
const BLOCK_BYTES = 512n;

/** Collects the files that a removal deletes, each one once. */
export class PlannedFiles<FurtherKind = never> {
  readonly #byPath = new Map<string, PlannedFile<FurtherKind>>();
  /** The size of a file with several names counts once. */
  readonly #counted = new Set<string>();

  get all(): PlannedFile<FurtherKind>[] {
    return [...this.#byPath.values()];
  }

  has(path: string): boolean {
    return this.#byPath.has(path);
  }

  /**
   * Adds a file, or all files in a folder.
   * @param isUnfinished such a file has its full length from the start, even if it is nearly empty
   */
  addPath(kind: DeletedKind | FurtherKind, top: string, isUnfinished = kind === 'part'): void {
    for (const { path, stats } of filesBelow(top)) {
      if (this.has(path)) continue;
      const identity = stats.nlink > 1n ? `${stats.dev} ${stats.ino}` : path;
      const used = stats.blocks * BLOCK_BYTES;
      const isSparse = isUnfinished && used < stats.size;
      const size = this.#counted.has(identity) ? 0 : Number(isSparse ? used : stats.size);
      this.#byPath.set(path, { path, size, kind, stamp: stampOf({ path, stats }) });
      this.#counted.add(identity);
    }
  }
}
