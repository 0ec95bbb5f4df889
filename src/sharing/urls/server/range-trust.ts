/** After this many ranges have brought nothing, the next request goes without one. */
const MOST_FAILED_RANGES = 2;

/**
 * Decides when a download gives up on ranges, and fetches the whole file again. A range also fails during an outage, or
 * while a login page is in the way. So it must fail once more after the server has offered the whole file.
 */
export class RangeTrust {
  #asksForAll = false;
  #failedRanges = 0;
  #hasHadLastTry = false;

  /** Whether the next request goes without a range. */
  get asksForAll(): boolean {
    return this.#asksForAll;
  }

  /** Whether the reply to that request should be closed if it only repeats a part. */
  get deservesLastTry(): boolean {
    return this.#asksForAll && !this.#hasHadLastTry;
  }

  startLastTry(): void {
    this.#hasHadLastTry = true;
    this.#asksForAll = false;
  }

  /** Call this after a failure that the range may have caused. */
  failed(): void {
    this.#failedRanges++;
    if (this.#failedRanges >= MOST_FAILED_RANGES) this.#asksForAll = true;
  }

  /** Call this after a reply with other bytes than were requested. */
  gotOtherBytes(): void {
    this.#asksForAll = true;
  }

  /** Call this after a reply that was longer than it stated. An outage does not explain that, so there is no last try. */
  gotTooManyBytes(): void {
    this.#hasHadLastTry = true;
    this.#asksForAll = true;
  }

  /** Call this when a reply has brought new bytes. */
  advanced(): void {
    this.#asksForAll = false;
    this.#failedRanges = 0;
    this.#hasHadLastTry = false;
  }
}
