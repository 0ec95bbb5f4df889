import type { Sample } from '../../../../src/api/event-schemas.ts';

const RECENT_MS = 60_000;
/** The kernel also counts damaged datagrams, and a few of those are normal. */
const HARMLESS_PER_SECOND = 5;

/** Returns the most requests a second that the kernel dropped in the last minute, or undefined if there is no reason to warn. */
export function peakOfKernelDrops(samples: readonly Sample[]): number | undefined {
  const now = samples.at(-1)?.at ?? 0;
  const recent = samples.filter(({ at }) => now - at < RECENT_MS);
  const peak = Math.max(...recent.map(({ droppedByKernel = 0 }) => droppedByKernel));
  return peak > HARMLESS_PER_SECOND ? peak : undefined;
}
