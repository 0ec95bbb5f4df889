import type { Timer } from './clock.ts';
import type { Scope } from './scope.ts';

interface Alarm {
  readonly atMs: number;
  /** Alarms with the same time ring in the order in which they were set. */
  readonly order: number;
  readonly ring: () => void;
  /** Its index in the heap, until it rings or is cancelled. */
  place: number;
}

/** Any number of alarms that share one timer, for things that exist in thousands and sleep most of the time. */
export class Alarms {
  readonly #scope: Scope;
  /** A binary heap, with the earliest first. */
  readonly #heap: Alarm[] = [];
  #count = 0;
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
    const alarm = { atMs, order: this.#count++, ring, place: this.#heap.length };
    this.#heap.push(alarm);
    this.#settle(alarm);
    if (alarm.place === 0) this.#wait();
    return () => this.#cancel(alarm);
  }

  #cancel(alarm: Alarm): void {
    if (this.#heap[alarm.place] !== alarm) return;
    const wasFirst = alarm.place === 0;
    this.#remove(alarm);
    if (wasFirst) this.#wait();
  }

  #remove(alarm: Alarm): void {
    const last = this.#heap.at(-1)!;
    this.#swap(alarm, last);
    this.#heap.pop();
    if (last !== alarm) this.#settle(last);
  }

  /** Moves an alarm up or down until the heap is in order again. */
  #settle(alarm: Alarm): void {
    const heap = this.#heap;
    for (;;) {
      const parent = heap[(alarm.place - 1) >> 1];
      const left = heap[2 * alarm.place + 1];
      const right = heap[2 * alarm.place + 2];
      const child = right && isEarlier(right, left) ? right : left;
      if (parent && isEarlier(alarm, parent)) this.#swap(alarm, parent);
      else if (child && isEarlier(child, alarm)) this.#swap(alarm, child);
      else return;
    }
  }

  #swap(a: Alarm, b: Alarm): void {
    [a.place, b.place] = [b.place, a.place];
    this.#heap[a.place] = a;
    this.#heap[b.place] = b;
  }

  #wait(): void {
    this.#timer?.cancel();
    const next = this.#heap.at(0);
    this.#timer = next && this.#scope.after(Math.ceil(next.atMs - this.#scope.clock.now()), () => this.#ringDue());
  }

  #ringDue(): void {
    const nowMs = this.#scope.clock.now();
    // One at a time, because an alarm may cancel the next.
    while (!this.#scope.isClosed && this.#heap[0]?.atMs <= nowMs) {
      const [alarm] = this.#heap;
      this.#remove(alarm);
      alarm.ring();
    }
    this.#wait();
  }
}

function isEarlier(a: Alarm, b: Alarm): boolean {
  return (a.atMs - b.atMs || a.order - b.order) < 0;
}
