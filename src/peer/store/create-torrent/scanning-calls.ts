import { FilePacker } from '../../disk/tree/packed-files.ts';
import type { ScannedFolder, ScanRequest } from '../../disk/tree/scan-folder.ts';
import type { FoundFolder, PackedFiles } from '../../disk/tree/source.ts';
import { collectGarbage, LONG_LIST } from '../collect-garbage.ts';

/** What a hashing thread does besides hashing. A thread for this alone would cost more than the scan of most folders. */
export interface Scanning {
  /** @param cancelled in shared memory; anything but 0 ends the scan */
  scan(request: ScanRequest, cancelled: Int32Array): ScannedFolder & { readonly files: PackedFiles };
  haveSameEntries(top: string, folders: readonly FoundFolder[], empty: readonly string[]): boolean;
}

const load = () => import('../../disk/tree/scan-folder.ts');

export const scanning = {
  async scan(request: ScanRequest, cancelled: Int32Array) {
    const packer = new FilePacker();
    const scanned = (await load()).scanFolder({
      ...request,
      onFile: (file) => packer.add(file),
      isCancelled: () => Atomics.load(cancelled, 0) !== 0,
    });
    const files = packer.finish();
    if (files.count >= LONG_LIST) setImmediate(collectGarbage);
    return { ...scanned, files };
  },
  async haveSameEntries(top: string, folders: readonly FoundFolder[], empty: readonly string[]) {
    return (await load()).haveSameEntries(top, folders, empty);
  },
};
