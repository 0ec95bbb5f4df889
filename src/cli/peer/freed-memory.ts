import { loadNative } from '../../net/platform.ts';

export const LOOK_MS = 30_000;
/** The peer is quiet if its main thread works for less than this share of the time. A busy one would soon need the memory again. */
const QUIET_SHARE = 0.05;

/**
 * Returns freed memory to the system whenever the peer is quiet. glibc would keep tens of MiB from a transfer and from threads that
 * have ended. This collects no garbage, but it affects the whole process, so it is not for the library.
 */
export function returnFreedMemory(): void {
  let last = performance.eventLoopUtilization();
  const look = async () => {
    const { utilization } = performance.eventLoopUtilization(last);
    last = performance.eventLoopUtilization();
    if (utilization < QUIET_SHARE) (await loadNative(() => import('../../net/linux/libc.ts')))?.releaseFreedMemory();
  };
  setInterval(look, LOOK_MS).unref();
}
