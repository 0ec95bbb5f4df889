/** The bucket holds as many bytes as the rate allows in this time. */
export const BURST_MS = 200;
/** Minimum size of the bucket, so that a whole block can pass even at a low rate. */
export const LEAST_BURST_BYTES = 16 * 1024;

/**
 * A token bucket. The caller passes the time. A caller may take more bytes than the bucket holds, because blocks cannot be split.
 * Then nothing more may pass until the debt is paid off, so the traffic over any period stays within the rate plus one burst.
 */
export class RateLimiter {
  #bytesPerSecond: number;
  #tokens: number;
  #lastMs: number;

  /** @param bytesPerSecond Infinity for no limit */
  constructor(bytesPerSecond: number, nowMs: number) {
    this.#bytesPerSecond = bytesPerSecond;
    this.#tokens = this.burstBytes;
    this.#lastMs = nowMs;
  }

  get bytesPerSecond(): number {
    return this.#bytesPerSecond;
  }

  setRate(bytesPerSecond: number, nowMs: number): void {
    this.#refill(nowMs);
    this.#bytesPerSecond = bytesPerSecond;
    this.#tokens = Math.min(this.#tokens, this.burstBytes);
  }

  /** Returns whether anything may pass now. */
  mayTake(nowMs: number): boolean {
    this.#refill(nowMs);
    return this.#tokens > 0;
  }

  /** Counts bytes that were sent or received. */
  take(nowMs: number, bytes: number): void {
    this.#refill(nowMs);
    if (this.#bytesPerSecond !== Number.POSITIVE_INFINITY) this.#tokens -= bytes;
  }

  /** Takes back bytes that were counted, but did not travel. */
  refund(bytes: number): void {
    this.#tokens = Math.min(this.burstBytes, this.#tokens + bytes);
  }

  /** Returns the milliseconds until something may pass: 0 if it may now, Infinity at a rate of 0. */
  waitMs(nowMs: number): number {
    if (this.mayTake(nowMs)) return 0;
    return this.#bytesPerSecond === 0
      ? Number.POSITIVE_INFINITY
      : Math.ceil((1 - this.#tokens) / (this.#bytesPerSecond / 1000));
  }

  /** The most that may pass at a time: what the rate allows in BURST_MS, but at least one block. */
  get burstBytes(): number {
    if (this.#bytesPerSecond === 0) return 0;
    return Math.max(LEAST_BURST_BYTES, (this.#bytesPerSecond * BURST_MS) / 1000);
  }

  #refill(nowMs: number): void {
    const passedMs = Math.max(0, nowMs - this.#lastMs);
    this.#lastMs = Math.max(nowMs, this.#lastMs);
    if (this.#bytesPerSecond === Number.POSITIVE_INFINITY) this.#tokens = this.burstBytes;
    else this.#tokens = Math.min(this.burstBytes, this.#tokens + (this.#bytesPerSecond * passedMs) / 1000);
  }
}
