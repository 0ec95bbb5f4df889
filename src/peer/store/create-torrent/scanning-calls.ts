import { FilePacker } from '../../disk/tree/packed-files.ts';
import type { ScanRequest } from '../../disk/tree/scan-folder.ts';
import type { FoundFolder } from '../../disk/tree/source.ts';

const load = () => import('../../disk/tree/scan-folder.ts');

/** What a thread of the pool does to find the files of a new torrent. */
export const scanning = {
  /**
   * @param cancelled in shared memory; anything but 0 ends the scan
   * @param known see `FilePacker`
   */
  async scan(request: ScanRequest, cancelled: Int32Array, known: ReadonlySet<string>) {
    const packer = new FilePacker(known);
    const scanned = (await load()).scanFolder({
      ...request,
      onFile: (file) => packer.add(file),
      isCancelled: () => Atomics.load(cancelled, 0) !== 0,
    });
    return { ...scanned, files: packer.finish() };
  },
  async haveSameEntries(top: string, folders: readonly FoundFolder[], empty: readonly string[]) {
    return (await load()).haveSameEntries(top, folders, empty);
  },
};
