export interface Effort {
  /** Of zstd. */
  readonly level: number;
  /** The time for a byte, relative to that of level 1. */
  readonly cost: number;
}

export const QUICK: Effort = { level: 1, cost: 1 };
/** Source code shrinks by another eighth. Higher levels gain little on single blocks. */
export const THOROUGH: Effort = { level: 6, cost: 3 };

/** Data that is worth compressing often leaves the link this much less time for it. */
const USUAL_RATIO = 4;
/** Until it is measured, level 1 takes 10 ms for a megabyte. */
const ASSUMED = { work: 1_000_000, ms: 10 };
/** Less work than this is no backlog. Its time is mostly that of a busy main thread, which raw blocks wait for too. */
const BACKLOG_WORK = 1024 * 1024;
/** What remains of the earlier measurements after each block. */
const DECAY = 0.95;

/**
 * Knows how much waits to be compressed and how fast this machine is, and so which effort keeps a link busy. Work is
 * counted in bytes at level 1. The caller passes the time.
 */
export class Workload {
  #waitingWork = 0;
  #doneWork = ASSUMED.work;
  #doneMs = ASSUMED.ms;
  /** When a block was last done, or the work began. */
  #sinceMs = 0;

  /** Returns undefined if the link would send the bytes sooner as they are. */
  effortFor(bytes: number, linkBytesPerSecond: number): Effort | undefined {
    const linkMs = (bytes * 1000) / linkBytesPerSecond;
    if (this.#msUntilDone(bytes * THOROUGH.cost) < linkMs / USUAL_RATIO) return THOROUGH;
    return this.#waitingWork < BACKLOG_WORK || this.#msUntilDone(bytes) < linkMs ? QUICK : undefined;
  }

  began(nowMs: number, bytes: number, { cost }: Effort): void {
    if (this.#waitingWork === 0) this.#sinceMs = nowMs;
    this.#waitingWork += bytes * cost;
  }

  ended(nowMs: number, bytes: number, { cost }: Effort): void {
    this.#waitingWork -= bytes * cost;
    this.#doneWork = this.#doneWork * DECAY + bytes * cost;
    this.#doneMs = this.#doneMs * DECAY + (nowMs - this.#sinceMs);
    this.#sinceMs = nowMs;
  }

  #msUntilDone(work: number): number {
    return ((this.#waitingWork + work) * this.#doneMs) / this.#doneWork;
  }
}
