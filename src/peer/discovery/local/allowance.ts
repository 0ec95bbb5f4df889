import type { Clock } from '../../../runtime/clock.ts';

/** Limits how often something is sent: `burst` times in a row after a pause, and then `perSecond` times a second. */
export class Allowance {
  readonly #burst: number;
  readonly #perSecond: number;
  readonly #clock: Clock;
  #left: number;
  #countedAtMs: number;

  constructor({ burst, perSecond }: { readonly burst: number; readonly perSecond: number }, clock: Clock) {
    this.#clock = clock;
    this.#countedAtMs = clock.now();
    this.#burst = burst;
    this.#perSecond = perSecond;
    this.#left = burst;
  }

  /** How many may be sent now, with a fraction. */
  get left(): number {
    const now = this.#clock.now();
    this.#left = Math.min(this.#burst, this.#left + ((now - this.#countedAtMs) * this.#perSecond) / 1_000);
    this.#countedAtMs = now;
    return this.#left;
  }

  /** Milliseconds until `take` succeeds. */
  get waitMs(): number {
    return Math.max(0, Math.ceil(((1 - this.left) * 1_000) / this.#perSecond));
  }

  /** Returns whether one more may be sent now, and counts it. */
  take(): boolean {
    if (this.waitMs > 0) return false;
    this.#left--;
    return true;
  }
}
