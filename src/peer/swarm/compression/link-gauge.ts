// Finds out whether a link is the bottleneck, at its receiving end.
//
// A sender writes each message in one go. So a wait between two messages may be due to the sender's disk or CPU, but a
// wait within a message is due to the link. The gauge adds up these waits, and subtracts the time that a fast link
// would have needed for all bytes. The link is slow while a surplus remains.

/** From this speed on, compressing would take a whole core to keep the link busy. */
export const FAST_BYTES_PER_SECOND = 32_000_000;
/** A longer wait counts only this much: this machine may have been too busy to read. A slow link causes many waits. */
const LONGEST_WAIT_MS = 4;
/** The surplus from which the link counts as slow. On a busy machine, a new connection may well have five long waits. */
const SLOW_FROM_MS = 28;
/**
 * A slow link begins with this surplus, because a compressed block is often too short to wait within it. It also limits
 * how long a link that has become fast still counts as slow: for about 3 MB.
 */
const MOST_SURPLUS_MS = 100;
/** The speed is an average over about this much waiting. */
const SPEED_MS = 1_000;
/** What `presumeSlow` assumes: 40 Mbit/s. */
const PRESUMED = { bytes: 150_000, waitedMs: 30 };

export class LinkGauge {
  #surplusMs = 0;
  #isSlow = false;
  /** The recent waits, and the bytes that ended them. */
  #waitedMs = 0;
  #waitedBytes = 0;

  /** Infinity unless the link is slow. */
  get bytesPerSecond(): number {
    if (!this.#isSlow) return Number.POSITIVE_INFINITY;
    return Math.min(FAST_BYTES_PER_SECOND, (this.#waitedBytes * 1000) / this.#waitedMs);
  }

  /** Lets the link count as slow for about a megabyte, or longer if its waits confirm that. */
  presumeSlow(): void {
    if (this.#isSlow) return;
    this.#isSlow = true;
    this.#surplusMs = Math.max(this.#surplusMs, SLOW_FROM_MS);
    this.#waitedMs = PRESUMED.waitedMs;
    this.#waitedBytes = PRESUMED.bytes;
  }

  /**
   * @param waitedMs the time since the previous bytes; undefined if those ended a message
   * @returns true if these bytes prove the link slow, which it was not before
   */
  arrived(bytes: number, waitedMs: number | undefined): boolean {
    if (waitedMs !== undefined) this.#waited(bytes, waitedMs);
    const surplusMs = this.#surplusMs - (bytes * 1000) / FAST_BYTES_PER_SECOND;
    this.#surplusMs = Math.max(0, Math.min(MOST_SURPLUS_MS, surplusMs));
    if (this.#surplusMs === 0) this.#isSlow = false;
    if (this.#isSlow || this.#surplusMs < SLOW_FROM_MS) return false;
    this.#isSlow = true;
    this.#surplusMs = MOST_SURPLUS_MS;
    return true;
  }

  #waited(bytes: number, waitedMs: number): void {
    if (this.#waitedMs > SPEED_MS || this.#surplusMs === 0) {
      this.#waitedMs /= 2;
      this.#waitedBytes /= 2;
    }
    this.#surplusMs += Math.min(waitedMs, LONGEST_WAIT_MS);
    this.#waitedMs += waitedMs;
    this.#waitedBytes += bytes;
  }
}
