import { loadNative } from '../../net/platform.ts';

export const RELEASE_INTERVAL_MS = 30_000;
/** The peer is quiet if its main thread works for less than this share of the time. A busy one would soon need the memory again. */
const QUIET_SHARE = 0.05;
/** Larger blocks are rare, such as the copies of a long file list. Buffers that come and go with the data are smaller. */
const LARGE_BLOCK_BYTES = 2 << 20;

/**
 * Returns freed memory to the system: large blocks immediately, and the rest whenever the peer is quiet. glibc would keep tens of MiB from a transfer and from threads that
 * have ended. This collects no garbage, but it affects the whole process, so it is not for the library.
 */
export function returnFreedMemory(): void {
  void loadNative(() => import('../../net/linux/malloc-thresholds.ts')).then((native) =>
    native?.fixMallocThresholds(LARGE_BLOCK_BYTES, 2 * LARGE_BLOCK_BYTES),
  );
  let last = performance.eventLoopUtilization();
  const releaseIfQuiet = async () => {
    const { utilization } = performance.eventLoopUtilization(last);
    last = performance.eventLoopUtilization();
    if (utilization < QUIET_SHARE) (await loadNative(() => import('../../net/linux/libc.ts')))?.releaseFreedMemory();
  };
  setInterval(releaseIfQuiet, RELEASE_INTERVAL_MS).unref();
}
