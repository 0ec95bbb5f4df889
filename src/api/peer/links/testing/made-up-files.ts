import type { ServedFile } from '../../../../sharing/items/files/served-content.ts';

const ZEROS = Buffer.alloc(1024 * 1024);

/** Returns files of zeros with these sizes. They need no disk. */
export function filesOf(sizes: readonly number[], folder = 'folder'): ServedFile[] {
  return sizes.map((size, index) => ({
    index,
    path: `${folder}/${index}`,
    size,
    isExecutable: false,
    async *read() {
      for (let left = size; left > 0; left -= ZEROS.length) yield ZEROS.subarray(0, Math.min(left, ZEROS.length));
    },
  }));
}
