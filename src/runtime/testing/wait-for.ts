import { AssertionError } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';

/** Only a test that fails waits this long. */
export const DEADLINE_MS = 60_000;
const FIRST_PAUSE_MS = 2;
const LONGEST_PAUSE_MS = 100;
/** One attempt counts for at most this much, so that a stall of the whole machine does not use up the deadline. */
const LONGEST_TURN_MS = 1_000;

/**
 * Polls the condition until it returns a truthy value, and returns that value. An error such as a refused connection means "not yet".
 * A failed assertion does not: what it checks must hold at every attempt.
 * @param what completes the message "gave up waiting for ..."
 * @throws AssertionError of the condition, immediately
 * @throws Error after the deadline, with the last value or error of the condition
 */
export async function waitFor<T>(
  what: string,
  condition: () => T | Promise<T>,
  deadlineMs = DEADLINE_MS,
): Promise<NonNullable<T>> {
  let waitedMs = 0;
  let pauseMs = FIRST_PAUSE_MS;
  for (;;) {
    const turnBegan = performance.now();
    let last: { value?: unknown; error?: unknown };
    try {
      const value = await condition();
      if (value) return value;
      last = { value };
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      last = { error };
    }
    if (waitedMs > deadlineMs) {
      const found =
        'error' in last
          ? `the last attempt failed with ${last.error}`
          : `the last value was ${JSON.stringify(last.value)}`;
      throw new Error(`gave up waiting for ${what} after ${deadlineMs} ms: ${found}`, { cause: last.error });
    }
    await sleep(pauseMs);
    waitedMs += Math.min(performance.now() - turnBegan, LONGEST_TURN_MS);
    pauseMs = Math.min(pauseMs * 2, LONGEST_PAUSE_MS);
  }
}
