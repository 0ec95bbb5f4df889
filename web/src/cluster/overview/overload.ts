import type { Sample } from '../../../../src/api/event-schemas.ts';

const RECENT_MS = 60_000;
/** The kernel also counts damaged datagrams, and a few of those are normal. */
const HARMLESS_PER_SECOND = 5;

/** Returns the most requests per second that the kernel dropped in the last minute, or undefined if there is no reason to warn. */
export function peakOfKernelDrops(samples: readonly Sample[]): number | undefined {
  const peak = recentPeak(samples, 'droppedByKernel');
  return peak > HARMLESS_PER_SECOND ? peak : undefined;
}

/** Does the same for refused HTTPS connections. */
export function peakOfRefusedHttps(samples: readonly Sample[]): number | undefined {
  const peak = recentPeak(samples, 'httpsRefused');
  return peak > 0 ? peak : undefined;
}

function recentPeak(samples: readonly Sample[], rate: 'droppedByKernel' | 'httpsRefused'): number {
  const now = samples.at(-1)?.at ?? 0;
  const recent = samples.filter(({ at }) => now - at < RECENT_MS);
  return Math.max(...recent.map((sample) => sample[rate]));
}
