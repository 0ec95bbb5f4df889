// On Linux, all watches of a thread share one queue. The kernel drops events once 16,384 are waiting, and libuv does
// not pass on its notice of that. But those that have waited all arrive in one burst, so a long burst is the sign.

import type { Clock } from '../../../runtime/clock.ts';

const OVERFLOW_EVENTS = 10_000;

/** A thread has one clock. A simulated machine has its own. */
const queues = new WeakMap<Clock, EventQueue>();

export class EventQueue {
  /** One for each watched tree. All are called after an overflow, because any of them may have lost events. */
  readonly listeners = new Set<() => void>();
  readonly #clock: Clock;
  #eventsInBurst = 0;

  static of(clock: Clock): EventQueue {
    if (!queues.has(clock)) queues.set(clock, new EventQueue(clock));
    return queues.get(clock)!;
  }

  private constructor(clock: Clock) {
    this.#clock = clock;
  }

  countEvent(): void {
    if (this.listeners.size === 0) return;
    if (this.#eventsInBurst === 0) this.#clock.soon(() => (this.#eventsInBurst = 0));
    this.#eventsInBurst++;
    if (this.#eventsInBurst === OVERFLOW_EVENTS) for (const listener of this.listeners) listener();
  }
}
