/**
 * Measures whether a download waits for this machine or for the network. At any moment, the load is the share of the
 * unfinished pieces that have arrived and wait for their hash or the disk. The caller passes the time.
 */
export class IntakeLoad {
  #sinceMs: number;
  #changedMs: number;
  #share = 0;
  #loadedMs = 0;

  constructor(nowMs: number) {
    this.#sinceMs = nowMs;
    this.#changedMs = nowMs;
  }

  /** @param unfinished includes the arrived pieces */
  record(nowMs: number, arrived: number, unfinished: number): void {
    this.#advance(nowMs);
    this.#share = unfinished === 0 ? 0 : arrived / unfinished;
  }

  /**
   * Returns the average load since the last call, from 0 to 1.
   * @param plannedMs the time that should have passed. This machine was too busy to run us for any time beyond that
   */
  take(nowMs: number, plannedMs: number): number {
    this.#advance(nowMs);
    const passedMs = Math.max(plannedMs, nowMs - this.#sinceMs);
    const load = (this.#loadedMs + passedMs - plannedMs) / passedMs;
    this.#sinceMs = nowMs;
    this.#loadedMs = 0;
    return Math.min(1, load);
  }

  #advance(nowMs: number): void {
    this.#loadedMs += (nowMs - this.#changedMs) * this.#share;
    this.#changedMs = nowMs;
  }
}
