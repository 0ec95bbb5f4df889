export interface BackoffLimits {
  readonly firstMs: number;
  readonly longestMs: number;
}

/** Returns a delay that doubles with each attempt. @param attempt 0 for the first delay */
export function backoffMs({ firstMs, longestMs }: BackoffLimits, attempt: number): number {
  return Math.min(firstMs * 2 ** attempt, longestMs);
}

/** Delays that double until `reset`. */
export class Backoff {
  readonly #limits: BackoffLimits;
  #attempt = 0;

  constructor(limits: BackoffLimits) {
    this.#limits = limits;
  }

  /** The delay that `next` will return. */
  get delayMs(): number {
    return backoffMs(this.#limits, this.#attempt);
  }

  /** Returns the delay, and doubles it for the next time. */
  next(): number {
    return backoffMs(this.#limits, this.#attempt++);
  }

  reset(): void {
    this.#attempt = 0;
  }
}
