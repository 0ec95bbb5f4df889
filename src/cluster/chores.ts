/** The usual time from one round of chores to the next. */
export const CHORES_MS = 100;
/** A thread that is awake anyway starts a round after this time. */
const EARLIEST_CHORES_MS = 90;
/** Otherwise the timer starts it. This is a little more than two heartbeats, so that the second one comes first. */
export const LATEST_CHORES_MS = 106;

/**
 * The periodic work of a log thread: keepalives, pulses, reports and clean-ups.
 *
 * Waking a thread costs more CPU time than any of these. So they share one timer, and run a little early when a heartbeat has woken the
 * thread. Work that must happen at an exact time uses an `Alarm`.
 */
export class Chores {
  readonly #chores = new Set<() => void>();
  #timer: NodeJS.Timeout | undefined;
  #ranAt = 0;

  /** Calls `chore` about every CHORES_MS. @returns a function that ends the calls */
  add(chore: () => void): () => void {
    if (this.#chores.size === 0) this.#planRound();
    this.#chores.add(chore);
    return () => {
      this.#chores.delete(chore);
      if (this.#chores.size === 0) clearTimeout(this.#timer);
    };
  }

  /** Call this when the thread is awake anyway, and no chore can interrupt other work. */
  runIfNearlyDue(): void {
    if (this.#chores.size > 0 && performance.now() - this.#ranAt >= EARLIEST_CHORES_MS) this.#run();
  }

  #run(): void {
    this.#planRound();
    for (const chore of this.#chores) chore();
  }

  #planRound(): void {
    this.#ranAt = performance.now();
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#run(), LATEST_CHORES_MS).unref();
  }
}

/** The chores of this thread. */
export const chores: Chores = new Chores();
