/** The interval of a ticker whose instance has nobody to watch. */
export const RESTING_TICK_MS = 100;
/** A starting instance has steps to take even if it is alone, and each of them waits for a tick. */
export const REST_AFTER_MS = 1_000;

/**
 * A timer that slows down while its instance is alone. Short ticks serve to notice quickly that another member is gone. Without other
 * members they only wake the thread, which costs a few per cent of a core.
 */
export class Ticker {
  readonly #tickMs: number;
  readonly #tick: () => void;
  readonly #isAlone: () => boolean;
  #timer: NodeJS.Timeout;
  #intervalMs: number;
  #aloneMs = 0;

  /** @param isAlone asked at each tick, so short ticks resume at most RESTING_TICK_MS after it has turned false */
  constructor(tickMs: number, tick: () => void, isAlone: () => boolean) {
    this.#tickMs = tickMs;
    this.#tick = tick;
    this.#isAlone = isAlone;
    this.#intervalMs = tickMs;
    this.#timer = setInterval(() => this.#turn(), tickMs);
  }

  get intervalMs(): number {
    return this.#intervalMs;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #turn(): void {
    this.#aloneMs = this.#isAlone() ? this.#aloneMs + this.#intervalMs : 0;
    const intervalMs = this.#aloneMs >= REST_AFTER_MS ? RESTING_TICK_MS : this.#tickMs;
    if (intervalMs !== this.#intervalMs) {
      this.#intervalMs = intervalMs;
      clearInterval(this.#timer);
      this.#timer = setInterval(() => this.#turn(), intervalMs);
    }
    // This comes last, because the tick may close the ticker.
    this.#tick();
  }
}
