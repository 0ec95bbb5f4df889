/** Under steady load, small batches are proposed at most this often. */
export const GATHER_MS = 5;
/** A batch with this many operations does not wait. */
export const ENOUGH_OPERATIONS = 64;
/** The same two limits while many clients bring changes, or the thread has a backlog of other requests. */
export const LONG_GATHER_MS = 25;
export const LONG_GATHER_OPERATIONS = 256;
/** A backlog is over if it was not noted for this long. */
export const BACKLOG_LASTS_MS = 2;
/** If no operation arrived in this last part of a wait, the clients are probably waiting for the batch themselves. */
const QUIET_MS = { short: 2, long: 5 } as const;
/** The number of batches that do not wait after that. */
export const UNPACED_BATCHES = 100;
/** After two long waits that ended quietly, this many batches pass before the next one. */
export const SHORT_BATCHES = 200;

/**
 * Lets small batches gather more operations. A batch costs each member about half a millisecond of CPU time, however small it
 * is, and a fast disk takes thousands a second.
 *
 * Waiting pays only while operations keep arriving. A few clients that send one change after the other would merely be slowed down.
 * So batches first do not wait, and then try a short wait. If several operations arrive in it, up to its end, they wait long.
 *
 * Batches also gather long while other requests queue up. The thread has work meanwhile, and the time that it saves shortens their queue.
 */
export class BatchPace {
  readonly #send: () => void;
  /** Times are in milliseconds of `performance.now`. */
  #dueAt = Number.NEGATIVE_INFINITY;
  #proposedAt = Number.NEGATIVE_INFINITY;
  #backlogUntil = Number.NEGATIVE_INFINITY;
  #grewAt = 0;
  #operations = 0;
  #gathersLong = false;
  /** Whether the last wait was long, and the first to end quietly. */
  #isDoubted = false;
  /** How many more batches do not wait, and how many do not wait long. */
  #unpaced = UNPACED_BATCHES;
  #short = 0;
  #timer: NodeJS.Timeout | undefined;

  /** @param send called when a batch that had to wait is due */
  constructor(send: () => void) {
    this.#send = send;
  }

  /**
   * Call this again and again while requests that need no log queue up.
   * @param lastsMs for how long more of them are expected
   */
  noteBacklog(now: number, lastsMs = BACKLOG_LASTS_MS): void {
    this.#backlogUntil = Math.max(this.#backlogUntil, now + lastsMs);
  }

  /** Returns true if the open batch may be proposed now, which the caller must then do. Call it whenever the batch has grown. */
  admits(operations: number, now: number): boolean {
    if (operations > this.#operations) this.#grewAt = now;
    this.#operations = operations;
    // The load has ended.
    if (now > this.#proposedAt + 4 * LONG_GATHER_MS) this.#gathersLong = false;
    const waitMs = this.#gatherUntil(operations) - now;
    if (waitMs > 0) {
      this.#timer ??= setTimeout(() => this.#endWait(), waitMs);
      return false;
    }
    // Under load, an operation often comes before the timer.
    if (this.#timer !== undefined && now >= this.#dueAt) this.#judgeWait(now);
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#operations = 0;
    this.#proposedAt = now;
    this.#dueAt = now + (this.#gathersLong ? LONG_GATHER_MS : GATHER_MS);
    if (this.#unpaced > 0) this.#unpaced--;
    if (this.#short > 0) this.#short--;
    return true;
  }

  #gatherUntil(operations: number): number {
    if (operations >= LONG_GATHER_OPERATIONS) return Number.NEGATIVE_INFINITY;
    const forBacklog = Math.min(this.#backlogUntil, this.#proposedAt + LONG_GATHER_MS);
    const isPaced = this.#gathersLong || (operations < ENOUGH_OPERATIONS && this.#unpaced === 0);
    return isPaced ? Math.max(this.#dueAt, forBacklog) : forBacklog;
  }

  #endWait(): void {
    this.#timer = undefined;
    // A timer may fire a little early.
    this.#dueAt = Number.NEGATIVE_INFINITY;
    this.#judgeWait(performance.now());
    this.#send();
  }

  /** Chooses the next wait at the end of one. */
  #judgeWait(now: number): void {
    const endedQuietly = now - this.#grewAt >= (this.#gathersLong ? QUIET_MS.long : QUIET_MS.short);
    // A busy machine has pauses too, so a long wait gets a second chance.
    this.#isDoubted = endedQuietly && this.#gathersLong && !this.#isDoubted;
    if (this.#isDoubted) return;
    if (endedQuietly) this.#unpaced = UNPACED_BATCHES;
    if (endedQuietly && this.#gathersLong) this.#short = SHORT_BATCHES;
    this.#gathersLong = !endedQuietly && this.#operations >= SEVERAL_OPERATIONS && this.#unpaced + this.#short === 0;
  }
}

/** More than one announce writes. */
const SEVERAL_OPERATIONS = 4;
