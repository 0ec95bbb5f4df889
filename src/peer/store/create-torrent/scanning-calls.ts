import { moving } from '../../../runtime/threads/thread-messages.ts';
import { bytesOf } from '../../disk/state-table.ts';
import { FoundFilesBuilder } from '../../disk/tree/found-files.ts';
import type { ScanRequest } from '../../disk/tree/scan-folder.ts';
import type { FoundFolder } from '../../disk/tree/source.ts';

/** Each has one element, in shared memory. */
export interface ScanCounters {
  /** Anything but 0 ends the scan. */
  readonly cancelled: Int32Array;
  /** The number of files so far. */
  readonly found: Int32Array;
}

const load = () => import('../../disk/tree/scan-folder.ts');

/** What a thread of the pool does to find the files of a new torrent. */
export const scanning = {
  /** @param name of the shared folder */
  async scan(request: ScanRequest, name: string, { cancelled, found }: ScanCounters) {
    const builder = new FoundFilesBuilder();
    const scanned = (await load()).scanFolder({
      ...request,
      onFile: (file) => {
        builder.add(file);
        found[0]++;
      },
      isCancelled: () => Atomics.load(cancelled, 0) !== 0,
    });
    const { table, ...files } = builder.finish(name);
    const moved = [bytesOf(files.states), new Uint8Array(files.modes.buffer), new Uint8Array(files.mtimesUs.buffer)];
    return moving({ ...scanned, files, columns: table.columns }, ...moved);
  },
  async haveSameEntries(top: string, folders: readonly FoundFolder[], empty: readonly string[]) {
    return (await load()).haveSameEntries(top, folders, empty);
  },
};
