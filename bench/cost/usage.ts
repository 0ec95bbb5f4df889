import { setTimeout as delay } from 'node:timers/promises';
import { processSeconds } from '../cpu-use.ts';
import { writtenBytes } from '../disk-use.ts';
import { memoryMib } from '../memory-use.ts';

/** What one process used in its window. */
export interface Usage {
  readonly seconds: number;
  readonly coreShare: number;
  readonly bytesPerSecond: number;
  /** The most private memory. */
  readonly memoryMib: number;
  /** The window ended in the middle of a period, so work that was put off is missing. */
  readonly isCutShort: boolean;
}

/** What a cluster used for a load. */
export interface Cost {
  /** The master comes first. */
  readonly instances: readonly Usage[];
  /** Answered changes per second. */
  readonly rate: number;
  readonly latency?: { readonly medianMs: number; readonly p99Ms: number };
  /** What was wrong with the answers. */
  readonly problems?: readonly string[];
}

export interface Window {
  readonly seconds: number;
  readonly maxSeconds: number;
}

const SAMPLE_MS = 100;

/**
 * Watches a process from outside for `seconds`, and then until a period of its work ends.
 * @param hasPeriodEnded whether one has ended since the last call
 */
export async function measureUsage(pid: number, window: Window, hasPeriodEnded = () => true): Promise<Usage> {
  const beganMs = performance.now();
  const cpuBefore = processSeconds(pid);
  const bytesBefore = writtenBytes(pid);
  for (let mostMib = 0; ; ) {
    await delay(SAMPLE_MS);
    mostMib = Math.max(mostMib, memoryMib(pid, 'private'));
    const seconds = (performance.now() - beganMs) / 1000;
    const isWhole = hasPeriodEnded() && seconds >= window.seconds;
    if (!isWhole && seconds < window.maxSeconds) continue;
    return {
      seconds,
      coreShare: (processSeconds(pid) - cpuBefore) / seconds,
      bytesPerSecond: (writtenBytes(pid) - bytesBefore) / seconds,
      memoryMib: mostMib,
      isCutShort: !isWhole,
    };
  }
}
