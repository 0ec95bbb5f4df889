import type { Clock } from '../../../runtime/clock.ts';
import { stopped } from './tracker-error.ts';

/**
 * A promise keeps its callbacks until it settles, which a search may never do. So each gets one callback, and waiters
 * come and go.
 */
const waitersByPromise = new WeakMap<Promise<unknown>, Set<(settled: Promise<unknown>) => void>>();

/**
 * Waits for the first of the promises. Returns its value, or undefined after the timeout. A wait that is over keeps
 * nothing in memory.
 * @throws {TrackerError} STOPPED if the signal aborts first; also any error of that promise
 */
export function withTimeout<Promises extends Promise<unknown>[]>(
  clock: Clock,
  ms: number,
  signal: AbortSignal | undefined,
  ...promises: Promises
): Promise<Awaited<Promises[number]> | undefined> {
  return new Promise((resolve) => {
    const lists = promises.map(waitersOf);
    const settle = (result?: Promise<unknown>) => {
      timer?.cancel();
      signal?.removeEventListener('abort', onAbort);
      for (const waiters of lists) waiters.delete(settle);
      resolve(result as Promise<Awaited<Promises[number]>> | undefined);
    };
    const onAbort = () => settle(Promise.reject(stopped(signal!)));
    const timer = ms === Number.POSITIVE_INFINITY ? undefined : clock.after(ms, () => settle());
    for (const waiters of lists) waiters.add(settle);
    if (signal?.aborted) onAbort();
    else signal?.addEventListener('abort', onAbort);
  });
}

/** Waits this long. @throws {TrackerError} STOPPED if the signal aborts first */
export async function pause(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  await withTimeout(clock, ms, signal);
}

function waitersOf(promise: Promise<unknown>) {
  const known = waitersByPromise.get(promise);
  if (known) return known;
  const waiters = new Set<(settled: Promise<unknown>) => void>();
  const tell = () => {
    waitersByPromise.delete(promise);
    for (const settle of waiters) settle(promise);
  };
  waitersByPromise.set(promise, waiters);
  promise.then(tell, tell);
  return waiters;
}
