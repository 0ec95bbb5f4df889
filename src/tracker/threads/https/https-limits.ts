import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import type { SilentConnectionLimits } from '../../../net/tcp/silent-connections.ts';

/** How many connections one HTTPS thread holds in each state. */
export interface HttpsLimits {
  /** Before their handshake. A thread needs about half a second for this many. */
  readonly queued: number;
  /** The same with those that the thread has not seen yet. Only a burst or a thread that hangs reaches this bound. */
  readonly backlog: number;
  /** From the start of the handshake to the first request. Distant clients need hundreds of milliseconds for that. */
  readonly opening: SilentConnectionLimits;
  /** Between two requests. */
  readonly idle: SilentConnectionLimits;
}

/** Returns how many of the wanted threads may run. With a low limit on open files, more would each refuse an ordinary burst. */
export function affordableThreads(wanted: number): number {
  return boundByDescriptors(wanted, SHARE_OF_DESCRIPTORS / FEWEST_DESCRIPTORS_PER_THREAD);
}

export function httpsLimits(threads: number): HttpsLimits {
  const bound = (wanted: number, part: number) => boundByDescriptors(wanted, (part * SHARE_OF_DESCRIPTORS) / threads);
  const halved = (total: number) => ({ total, perSource: Math.ceil(total / 2) });
  const backlog = bound(2_048, 0.4);
  const queued = Math.min(512, Math.ceil(backlog / 2));
  return { queued, backlog, opening: halved(bound(1_024, 0.4)), idle: halved(bound(512, 0.2)) };
}

/** Of the limit on open files, for all threads together. */
const SHARE_OF_DESCRIPTORS = 1 / 4;
const FEWEST_DESCRIPTORS_PER_THREAD = 512;

/** The longest time between two requests on a connection, as at the general server. */
export const IDLE_MS = 15_000;
