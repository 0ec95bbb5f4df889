import { LATEST_CHORES_MS } from './chores.ts';

/**
 * Wakes the thread for a deadline that comes before the next round of chores. Its owner must set it again in every round, and whenever
 * it rings. So a deadline that keeps moving away, such as an election timeout, never costs a timer.
 */
export class Alarm {
  readonly #ring: () => void;
  #timer: NodeJS.Timeout | undefined;
  #ringsAt = Number.POSITIVE_INFINITY;
  #isClosed = false;

  /** @param ring may be called early, so it must check what is due */
  constructor(ring: () => void) {
    this.#ring = ring;
  }

  /** Both times are in milliseconds of the same clock. */
  setFor(deadline: number, now: number): void {
    if (this.#isClosed || deadline >= this.#ringsAt || deadline > now + LATEST_CHORES_MS) return;
    clearTimeout(this.#timer);
    this.#ringsAt = deadline;
    // Timers count whole milliseconds, so one could fire just before the deadline, and cost a second wake-up.
    const delayMs = Math.max(0, Math.ceil(deadline - now)) + 1;
    this.#timer = setTimeout(() => {
      this.#ringsAt = Number.POSITIVE_INFINITY;
      this.#ring();
    }, delayMs);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }
}
