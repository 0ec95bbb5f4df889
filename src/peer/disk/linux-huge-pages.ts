import koffi from 'koffi';
import { adviseHugePages } from '../../net/linux/libc.ts';

// Memory for direct writes (linux-direct-write.ts). Load this with `loadNative`.

const HUGE_PAGE_BYTES = 2 * 1024 * 1024;

/**
 * Returns at least one buffer in shared memory, and as many as fit into a huge page. They are aligned, as direct writes require. In a
 * huge page, a buffer also reaches the disk as a single request, which halves the time.
 */
export function alignedBuffers(bytes: number): Uint8Array[] {
  const count = Math.max(1, Math.floor(HUGE_PAGE_BYTES / bytes));
  // The spare bytes are never touched, and so take no memory.
  const all = new Uint8Array(new SharedArrayBuffer(count * bytes + HUGE_PAGE_BYTES));
  const aligned = all.subarray(HUGE_PAGE_BYTES - Number(koffi.address(all) % BigInt(HUGE_PAGE_BYTES)));
  adviseHugePages(all);
  return Array.from({ length: count }, (_, index) => aligned.subarray(index * bytes, (index + 1) * bytes));
}
