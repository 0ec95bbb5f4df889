import { LATEST_CHORES_MS } from '../chores.ts';

/**
 * Notices when the thread that answers clients stalls while the log thread runs. Such a master would keep its lease but answer no
 * clients.
 *
 * Only time in which the log thread itself was running counts, so a process that was suspended as a whole is not misjudged when
 * it resumes. The lease and the failure detector handle that case.
 */
export class ServingWatch {
  #beats = 0n;
  #silentMs = 0;
  #lookedAt: number;

  constructor(now: number) {
    this.#lookedAt = now;
  }

  /** Returns whether the stall has outlasted this much patience, counted from when `look` reported it. */
  hasStalledFor(graceMs: number): boolean {
    return this.#silentMs >= STALLED_MS + graceMs;
  }

  /**
   * Call it in each round of chores.
   * @param beats see `SharedLogNumbers`
   * @returns false if clients get no answers from this instance
   */
  look(beats: bigint, now: number): boolean {
    // A longer time means that the log thread was not running either.
    const passedMs = Math.min(now - this.#lookedAt, LATEST_CHORES_MS);
    this.#lookedAt = now;
    if (beats === 0n || beats !== this.#beats) this.#silentMs = 0;
    else this.#silentMs += passedMs;
    this.#beats = beats;
    return this.#silentMs < STALLED_MS;
  }
}

/** The serving thread counts several times a second. */
export const STALLED_MS = 1_000;
