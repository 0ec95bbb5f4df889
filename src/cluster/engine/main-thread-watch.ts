import { LATEST_CHORES_MS } from '../chores.ts';

/** The main thread may be busy for a moment, since no announce by UDP or plain HTTP needs it. */
export const MAIN_HANGS_MS = 5_000;
/** It must run for this long before the problem ends, so that a series of hangs is one problem. */
export const MAIN_RECOVERY_MS = 5_000;

/**
 * Notices when the main thread hangs while the log thread runs. The main thread serves the API, the pages, the metrics and WebSockets,
 * and handles signals. It needs no timer to show that it runs, because it gets a status of the cluster at least every second.
 *
 * As in `ServingWatch`, only time in which the log thread was running counts.
 */
export class MainThreadWatch {
  hangs = false;
  #beats = 0n;
  /** The beats when the last status was sent. */
  #askedBeats = 0n;
  #waitedMs = 0;
  #hungAt = Number.NEGATIVE_INFINITY;
  #lookedAt: number;

  constructor(now: number) {
    this.#lookedAt = now;
  }

  /** Call it before a status is sent. @param beats see `SharedLogNumbers.mainBeats` */
  asked(beats: bigint): void {
    this.#askedBeats = beats;
  }

  /** Call it in each round of chores. */
  look(beats: bigint, now: number): void {
    const passedMs = Math.min(now - this.#lookedAt, LATEST_CHORES_MS);
    this.#lookedAt = now;
    const isWaiting = beats !== 0n && beats === this.#askedBeats && beats === this.#beats;
    this.#waitedMs = isWaiting ? this.#waitedMs + passedMs : 0;
    this.#beats = beats;
    if (this.#waitedMs >= (this.hangs ? HANGS_AGAIN_MS : MAIN_HANGS_MS)) this.#hungAt = now;
    this.hangs = now < this.#hungAt + MAIN_RECOVERY_MS;
  }
}

/** During the recovery, a shorter hang is enough to start it again. */
const HANGS_AGAIN_MS = 1_000;
