/**
 * Cluster time in milliseconds. It never goes back, and is the same on every instance except for the delay of a batch.
 *
 * It starts at zero with the cluster. The master advances it by its monotonic clock and writes it into every batch. Instances
 * that apply the batch continue from there, whatever they counted before they joined their cluster. Wall clocks are not used, so
 * changing them has no effect. The API converts it to dates with ../base/calendar.ts.
 */
export class ClusterClock {
  readonly #monotonic: () => number;
  /** Cluster time minus monotonic time. */
  #offset: number;
  #latest = 0;
  /** True once a batch with the cluster's time was applied. */
  #heard = false;

  /** @param monotonic returns the milliseconds of a clock that never goes back */
  constructor(monotonic: () => number = () => performance.now()) {
    this.#monotonic = monotonic;
    this.#offset = -monotonic();
  }

  /** Returns cluster time in whole milliseconds. */
  now(): number {
    const now = Math.floor(this.#monotonic() + this.#offset);
    if (now > this.#latest) this.#latest = now;
    return this.#latest;
  }

  /** Restarts at zero, before the state is replaced by another one with its own time. */
  reset(): void {
    this.#offset = -this.#monotonic();
    this.#latest = 0;
    this.#heard = false;
  }

  /** Sets the clock forward to the time of an applied batch, if it is behind. */
  advanceTo(timeMs: number): void {
    if (this.#heard && timeMs <= this.now()) return;
    this.#heard = true;
    this.#offset = timeMs - this.#monotonic();
    this.#latest = timeMs;
  }
}
