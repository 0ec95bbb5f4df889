import { setImmediate as settle } from 'node:timers/promises';
import { type Clock, SYSTEM_CLOCK, type Timer } from '../clock.ts';

interface Pending {
  readonly atMs: number;
  readonly callback: () => void;
}

/** A clock that stands still until the test moves it. `soon` takes no time, so it is the system's. */
export class TestClock implements Clock {
  /** The Unix time at which `now` was 0. Change it to set the clock. */
  epochMs = Date.now();
  #nowMs = 0;
  /** The earliest is last. */
  readonly #pending: Pending[] = [];

  readonly now = (): number => this.#nowMs;
  readonly unixMs = (): number => Math.floor(this.epochMs + this.#nowMs);
  readonly soon = SYSTEM_CLOCK.soon;

  get pendingTimers(): number {
    return this.#pending.length;
  }

  after(ms: number, callback: () => void): Timer {
    // Node's timers take at least a millisecond too.
    const entry = { atMs: this.#nowMs + Math.max(1, ms), callback };
    const pending = this.#pending;
    pending.splice(pending.findLastIndex(({ atMs }) => atMs > entry.atMs) + 1, 0, entry);
    return {
      cancel() {
        const place = pending.lastIndexOf(entry);
        if (place >= 0) pending.splice(place, 1);
      },
      unref() {
        return this;
      },
    };
  }

  /** Moves the time and fires the timers on the way. No promise settles in between. */
  tick(ms: number): void {
    const endMs = this.#nowMs + ms;
    while (this.#fireNext(endMs));
  }

  /** Like `tick`, but lets the event loop run first, and after each timer. */
  async advance(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms;
    do await settle();
    while (this.#fireNext(endMs));
  }

  #fireNext(endMs: number): boolean {
    const isDue = this.#pending.length > 0 && this.#pending.at(-1)!.atMs <= endMs;
    const next = isDue ? this.#pending.pop() : undefined;
    this.#nowMs = Math.max(this.#nowMs, next?.atMs ?? endMs);
    next?.callback();
    return isDue;
  }
}
