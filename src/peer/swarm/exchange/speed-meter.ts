/** Speeds are averages over this time. */
export const SPEED_WINDOW_MS = 5_000;
const SLOT_MS = 250;
const SLOTS = SPEED_WINDOW_MS / SLOT_MS;

/** Measures the recent speed in bytes per second. The caller passes the time, which must never go back. */
export class SpeedMeter {
  /** Bytes in each time slot, as a ring buffer. Undefined before the first bytes, because idle contents have meters too. */
  #slots: Float64Array | undefined;
  #sum = 0;
  #slot: number;
  readonly #startMs: number;
  #total = 0;
  readonly #whole: SpeedMeter | undefined;

  /** @param whole a meter that counts these bytes too */
  constructor(nowMs: number, whole?: SpeedMeter) {
    this.#whole = whole;
    this.#startMs = nowMs;
    this.#slot = Math.floor(nowMs / SLOT_MS);
  }

  /** All bytes so far. */
  get total(): number {
    return this.#total;
  }

  add(nowMs: number, bytes: number): void {
    this.#advance(nowMs);
    this.#slots ??= new Float64Array(SLOTS);
    this.#slots[this.#slot % SLOTS] += bytes;
    this.#sum += bytes;
    this.#total += bytes;
    this.#whole?.add(nowMs, bytes);
  }

  bytesPerSecond(nowMs: number): number {
    this.#advance(nowMs);
    // Before the window is full, divide by the meter's age. Use at least half a second, or the first bytes would look too fast.
    const ageMs = Math.max(500, Math.min(SPEED_WINDOW_MS, nowMs - this.#startMs));
    return (this.#sum * 1000) / ageMs;
  }

  #advance(nowMs: number): void {
    const slot = Math.floor(nowMs / SLOT_MS);
    const slots = this.#slots;
    if (!slots) {
      this.#slot = Math.max(this.#slot, slot);
      return;
    }
    if (slot - this.#slot >= SLOTS) {
      slots.fill(0);
      this.#sum = 0;
      this.#slot = slot;
    }
    while (this.#slot < slot) {
      this.#slot++;
      this.#sum -= slots[this.#slot % SLOTS];
      slots[this.#slot % SLOTS] = 0;
    }
  }
}
