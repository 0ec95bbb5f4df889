/** How long a resting socket is left alone. */
export const REST_MS = 3;
/** The rate of datagrams is measured over this time. */
export const WINDOW_MS = 100;
/** The first window with rests ends after this time if the rate has halved. */
const TRIAL_MS = 10;
/** Datagrams per millisecond. Below the first rate a rest gathers too few, and above the second the batches are full anyway. */
export const RESTING_RATES = { least: 4, most: 64 } as const;
/** If the rate falls to this share of that before the rests, the senders are probably waiting for their replies. */
const SLOWED_SHARE = 0.8;
/** There are no rests for this long after that. */
export const RESTLESS_MS = 2_000;

/**
 * Decides whether a socket rests after it was drained, like the interrupt moderation of a network card. Waking a thread costs as much
 * CPU time as answering several datagrams, so under a steady load it is cheaper to let them gather.
 */
export class ReceivePace {
  /** Times are in milliseconds of `performance.now`. */
  #windowAt = Number.NEGATIVE_INFINITY;
  #restlessUntil = 0;
  #datagrams = 0;
  /** The rate when the rests began; 0 while there are none. */
  #rateBefore = 0;
  /** Whether this window is the first with rests. */
  #isOnTrial = false;

  /** Returns true if the socket should rest now. @param datagrams how many it had since the last call */
  drained(datagrams: number, now: number): boolean {
    this.#datagrams += datagrams;
    const ms = now - this.#windowAt;
    const failsTrial = this.#isOnTrial && ms >= TRIAL_MS && this.#datagrams / ms < this.#rateBefore / 2;
    if (ms >= WINDOW_MS || failsTrial) {
      this.#judge(this.#datagrams / ms, now);
      this.#windowAt = now;
      this.#datagrams = 0;
    }
    return this.#rateBefore > 0;
  }

  #judge(rate: number, now: number): void {
    if (rate < this.#rateBefore * SLOWED_SHARE) this.#restlessUntil = now + RESTLESS_MS;
    const pays = rate >= RESTING_RATES.least && rate <= RESTING_RATES.most && now >= this.#restlessUntil;
    this.#isOnTrial = pays && this.#rateBefore === 0;
    this.#rateBefore = pays ? this.#rateBefore || rate : 0;
  }
}
