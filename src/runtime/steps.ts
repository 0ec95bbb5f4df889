// Long work is written once, as a generator that yields wherever it may pause. Its caller decides whether others get a turn there.

/** The longest time for which `inTurns` keeps the thread, unless one step takes longer. */
const TURN_MS = 10;

/** Work that yields after each short step. */
export type Steps<Result = void> = Generator<void, Result, void>;

export function atOnce<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/**
 * Does the work, and lets the event loop run in between. Short work is done before this returns.
 * @param beforeTurn is called after each pause, and throws to end the work
 */
export async function inTurns<Result>(steps: Steps<Result>, beforeTurn?: () => void): Promise<Result> {
  for (let endMs = performance.now() + TURN_MS; ; ) {
    const step = steps.next();
    if (step.done) return step.value;
    if (performance.now() < endMs) continue;
    await new Promise((resolve) => setImmediate(resolve));
    beforeTurn?.();
    endMs = performance.now() + TURN_MS;
  }
}
