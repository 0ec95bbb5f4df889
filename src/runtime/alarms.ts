import type { Timer } from './clock.ts';
import type { Scope } from './scope.ts';

interface Alarm {
  readonly atMs: number;
  readonly ring: () => void;
}

/** Any number of alarms that share one timer, for things that exist in thousands and sleep most of the time. */
export class Alarms {
  readonly #scope: Scope;
  /** The earliest is last. */
  readonly #alarms: Alarm[] = [];
  #timer: Timer | undefined;

  /** @param scope no alarm rings once it is closed */
  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /**
   * Calls `ring` once, never early. Like a timer, an alarm keeps the process running.
   * @param atMs a time of `Clock.now`, or Infinity for never
   * @returns a function that cancels the alarm; it may be called at any time
   */
  set(atMs: number, ring: () => void): () => void {
    if (atMs === Number.POSITIVE_INFINITY) return () => {};
    const alarm = { atMs, ring };
    this.#alarms.splice(this.#placeOf(atMs), 0, alarm);
    if (alarm === this.#alarms.at(-1)) this.#wait();
    return () => this.#cancel(alarm);
  }

  #cancel(alarm: Alarm): void {
    const place = this.#alarms.indexOf(alarm, this.#placeOf(alarm.atMs));
    if (place < 0) return;
    this.#alarms.splice(place, 1);
    if (place === this.#alarms.length) this.#wait();
  }

  /** Returns the index of the first alarm that is not later than this. */
  #placeOf(atMs: number): number {
    let low = 0;
    let high = this.#alarms.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#alarms[middle].atMs > atMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #wait(): void {
    this.#timer?.cancel();
    const next = this.#alarms.at(-1);
    this.#timer = next && this.#scope.after(Math.ceil(next.atMs - this.#scope.clock.now()), () => this.#ringDue());
  }

  #ringDue(): void {
    const nowMs = this.#scope.clock.now();
    // One at a time, because an alarm may cancel the next.
    while (!this.#scope.isClosed && this.#placeOf(nowMs) < this.#alarms.length) this.#alarms.pop()!.ring();
    this.#wait();
  }
}
