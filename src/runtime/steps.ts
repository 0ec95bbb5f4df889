import { type Clock, SYSTEM_CLOCK } from './clock.ts';

// Long work is written once, as a generator that yields wherever it may pause. Its caller decides whether it does.

/** The longest time for which `inSlices` keeps the thread, unless one step takes longer. */
export const SLICE_MS = 10;
const ITEMS_PER_STEP = 1_024;

/** Work that yields after each short step. */
export type Steps<Result = void> = Generator<void, Result, void>;

/** Returns whether a loop over cheap items should yield after the one with this index. */
export function endsStep(index: number): boolean {
  return index % ITEMS_PER_STEP === ITEMS_PER_STEP - 1;
}

export function atOnce<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** Does the work, and lets the event loop run in between. Short work is done before this returns. */
export async function inSlices<Result>(steps: Steps<Result>, clock: Clock = SYSTEM_CLOCK): Promise<Result> {
  for (let endMs = clock.now() + SLICE_MS; ;) {
    const step = steps.next();
    if (step.done) return step.value;
    if (clock.now() < endMs) continue;
    await new Promise<void>((resolve) => clock.soon(resolve));
    endMs = clock.now() + SLICE_MS;
  }
}
