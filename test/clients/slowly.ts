import { setTimeout as sleep } from 'node:timers/promises';

const LONGEST_PAUSE_MS = 600;
/** The pause before an attempt is this share of the time since the first one. */
const PAUSE_SHARE = 0.2;

/**
 * Makes a condition of `waitFor` pause before each attempt, and longer the longer the wait has lasted. Clients take many seconds for
 * some steps, and asking them ten times per second would cost more than the step.
 */
export function slowly<T>(condition: () => Promise<T>): () => Promise<T> {
  const beganMs = performance.now();
  return async () => {
    await sleep(Math.min((performance.now() - beganMs) * PAUSE_SHARE, LONGEST_PAUSE_MS));
    return await condition();
  };
}
