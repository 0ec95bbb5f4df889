// Calls a function after changes and at deadlines. Many machines cause hundreds of changes per second, so the calls
// are throttled: one call covers all changes since the last. While nothing is due, there is no timer.

import type { Timer } from './clock.ts';
import type { Scope } from './scope.ts';

/** Changes that are not urgent cause a call at most this often. */
export const THROTTLE_MS = 200;

export class Wakeup {
  readonly #scope: Scope;
  readonly #callback: () => void;
  #timer: Timer | undefined;
  #dueAtMs = Number.POSITIVE_INFINITY;
  #calledAtMs = Number.NEGATIVE_INFINITY;

  /** @param callback must set its deadlines again, because each call uses up all of them */
  constructor(scope: Scope, callback: () => void) {
    this.#scope = scope;
    this.#callback = callback;
  }

  /** Asks for a call because something has changed. */
  notify(isUrgent = false): void {
    this.at(isUrgent ? this.#scope.clock.now() : this.#calledAtMs + THROTTLE_MS);
  }

  /** Asks for a call at this time at the latest. Infinity asks for none. */
  at(dueAtMs: number): void {
    if (dueAtMs >= this.#dueAtMs) return;
    this.#dueAtMs = dueAtMs;
    this.#timer?.cancel();
    const delayMs = Math.min(Math.ceil(dueAtMs - this.#scope.clock.now()), LONGEST_TIMER_MS);
    this.#timer = delayMs > 0 ? this.#scope.after(delayMs, this.#call) : this.#scope.soon(this.#call);
  }

  readonly #call = (): void => {
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    this.#calledAtMs = this.#scope.clock.now();
    this.#callback();
  };
}

/** Returns the first of the times that is still to come; Infinity if none is. */
export function firstAfter(nowMs: number, timesMs: readonly number[]): number {
  return timesMs.reduce((first, each) => (each > nowMs ? Math.min(first, each) : first), Number.POSITIVE_INFINITY);
}

/** Node fires a longer timer immediately. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;
