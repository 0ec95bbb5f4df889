import type { ScannedFolder, ScanRequest } from '../folders/tree/scan-folder.ts';
import type { FoundFile, FoundFolder } from '../folders/tree/source.ts';
import { collectGarbage, LONG_LIST } from '../store/collect-garbage.ts';

/** Files in one batch. Parsing it keeps the network thread busy for a few milliseconds. */
const BATCH_FILES = 2_000;

/** What a hashing thread does besides hashing. A thread for this alone would cost more than the scan of most folders. */
export interface Scanning {
  /**
   * @param cancelled in shared memory; anything but 0 ends the scan
   * @returns the files in batches of JSON. As objects, they would all arrive in one long step
   */
  scan(request: ScanRequest, cancelled: Int32Array): ScannedFolder & { readonly batches: string[] };
  haveSameEntries(top: string, folders: readonly FoundFolder[], empty: readonly string[]): boolean;
}

/** A `FoundFile` without the names of its fields, which would double the size of a batch. */
type FileRow = ReturnType<typeof rowOf>;

function rowOf({ path, length, executable = false, mode, mtimeUs, state, isSettled }: FoundFile) {
  return [path, length, executable, mode, mtimeUs, state.changed, state.inode, isSettled] as const;
}

export function filesIn(batch: string): FoundFile[] {
  return (JSON.parse(batch) as FileRow[]).map(
    ([path, length, executable, mode, mtimeUs, changed, inode, isSettled]) => {
      return { path, length, executable, mode, mtimeUs, state: { bytes: length, changed, inode }, isSettled };
    },
  );
}

const load = () => import('../folders/tree/scan-folder.ts');

export const scanning = {
  async scan(request: ScanRequest, cancelled: Int32Array) {
    const batches: string[] = [];
    const files: FileRow[] = [];
    const endBatch = () => batches.push(JSON.stringify(files.splice(0)));
    const scanned = (await load()).scanFolder({
      ...request,
      onFile(file) {
        if (files.push(rowOf(file)) === BATCH_FILES) endBatch();
      },
      isCancelled: () => Atomics.load(cancelled, 0) !== 0,
    });
    endBatch();
    if (batches.length * BATCH_FILES > LONG_LIST) setImmediate(collectGarbage);
    return { ...scanned, batches };
  },
  async haveSameEntries(top: string, folders: readonly FoundFolder[], empty: readonly string[]) {
    return (await load()).haveSameEntries(top, folders, empty);
  },
};
