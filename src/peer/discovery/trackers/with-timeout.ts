import { stopped } from './tracker-error.ts';

const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** A promise keeps its callbacks until it settles, which a search may never do. So each gets one callback, and waiters come and go. */
const waitersByPromise = new WeakMap<Promise<unknown>, Set<(settled: Promise<unknown>) => void>>();

/**
 * Waits for the first of the promises. Returns its value, or undefined after the timeout. A wait that is over keeps nothing in memory.
 * @throws {TrackerError} STOPPED if the signal aborts first; also any error of that promise
 */
export function withTimeout<Promises extends Promise<unknown>[]>(
  ms: number,
  signal: AbortSignal,
  ...promises: Promises
): Promise<Awaited<Promises[number]> | undefined> {
  return new Promise((resolve) => {
    const lists = promises.map(waitersOf);
    const settle = (result?: Promise<unknown>) => {
      clearTimeout(timer);
      signal.removeEventListener('abort', onAbort);
      for (const waiters of lists) waiters.delete(settle);
      resolve(result as Promise<Awaited<Promises[number]>> | undefined);
    };
    const onAbort = () => settle(Promise.reject(stopped(signal)));
    // Longer timers are not possible, so wait without one. Infinity means no timeout.
    const timer = ms < LONGEST_TIMER_MS ? setTimeout(settle, ms) : undefined;
    for (const waiters of lists) waiters.add(settle);
    if (signal.aborted) onAbort();
    else signal.addEventListener('abort', onAbort);
  });
}

/** Waits this long. @throws {TrackerError} STOPPED if the signal aborts first */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await withTimeout(ms, signal);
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
