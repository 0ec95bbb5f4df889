import { stopped } from './tracker-error.ts';

/**
 * Waits for the promise. Returns its value, or undefined after the timeout.
 * @throws {TrackerError} STOPPED if the signal aborts first; also any error of the promise
 */
export function withTimeout<T>(ms: number, signal: AbortSignal, promise: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const end = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', onAbort);
    };
    const onAbort = () => {
      end();
      reject(stopped(signal));
    };
    // Longer timers are not possible, so wait without one. Infinity means no timeout.
    const timer = ms < LONGEST_TIMER_MS ? setTimeout(() => settle(undefined), ms) : undefined;
    const settle = (value: T | undefined) => {
      end();
      resolve(value);
    };
    promise.then(settle, (error: unknown) => {
      end();
      reject(error);
    });
    if (signal.aborted) onAbort();
    else signal.addEventListener('abort', onAbort);
  });
}

/** Waits this long. @throws {TrackerError} STOPPED if the signal aborts first */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  // A promise that all pauses share would keep each of them in memory.
  await withTimeout(ms, signal, new Promise<never>(() => {}));
}

const LONGEST_TIMER_MS = 2 ** 31 - 1;
