/** Under steady load, small batches are proposed at most this often. */
export const GATHER_MS = 5;
/** A batch with this many operations does not wait. */
export const ENOUGH_OPERATIONS = 64;
/** The same two limits while the thread has a backlog of other requests. */
export const BACKLOG_GATHER_MS = 25;
export const BACKLOG_OPERATIONS = 256;
/** A backlog is over if it was not noted for this long. */
export const BACKLOG_LASTS_MS = 2;
/** If no operation arrived in this last part of a wait, the clients are probably waiting for the batch themselves. */
const QUIET_MS = 2;
/** The number of batches that do not wait after that. */
export const UNPACED_BATCHES = 100;

/**
 * Lets small batches gather more operations. A batch costs each member about half a millisecond of CPU time, however small it
 * is, and a fast disk takes thousands a second.
 *
 * Waiting pays only while operations keep arriving. A few clients that send one change after the other would merely be slowed down.
 *
 * Batches gather longer while other requests queue up. The thread has work meanwhile, and the time that it saves shortens their queue.
 */
export class BatchPace {
  readonly #send: () => void;
  /** Times are in milliseconds of `performance.now`. */
  #dueAt = Number.NEGATIVE_INFINITY;
  #proposedAt = Number.NEGATIVE_INFINITY;
  #backlogUntil = Number.NEGATIVE_INFINITY;
  #grewAt = 0;
  #operations = 0;
  #unpaced = UNPACED_BATCHES;
  #timer: NodeJS.Timeout | undefined;

  /** @param send called when a batch that had to wait is due */
  constructor(send: () => void) {
    this.#send = send;
  }

  /** Call this again and again while requests that need no log arrive faster than they are answered. */
  noteBacklog(now: number): void {
    this.#backlogUntil = now + BACKLOG_LASTS_MS;
  }

  /** Returns true if the open batch may be proposed now, which the caller must then do. Call it whenever the batch has grown. */
  admits(operations: number, now: number): boolean {
    const waitMs = this.#gatherUntil(operations) - now;
    if (waitMs > 0) {
      if (operations > this.#operations) this.#grewAt = now;
      this.#operations = operations;
      this.#timer ??= setTimeout(() => this.#endWait(), waitMs);
      return false;
    }
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#operations = 0;
    this.#proposedAt = now;
    this.#dueAt = now + GATHER_MS;
    if (this.#unpaced > 0) this.#unpaced--;
    return true;
  }

  #gatherUntil(operations: number): number {
    if (operations >= BACKLOG_OPERATIONS) return Number.NEGATIVE_INFINITY;
    const forBacklog = Math.min(this.#backlogUntil, this.#proposedAt + BACKLOG_GATHER_MS);
    const isPaced = operations < ENOUGH_OPERATIONS && this.#unpaced === 0;
    return isPaced ? Math.max(this.#dueAt, forBacklog) : forBacklog;
  }

  #endWait(): void {
    this.#timer = undefined;
    // A timer may fire a little early.
    this.#dueAt = Number.NEGATIVE_INFINITY;
    if (performance.now() - this.#grewAt >= QUIET_MS) this.#unpaced = UNPACED_BATCHES;
    this.#send();
  }
}
