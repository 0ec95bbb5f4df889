export interface Timer {
  /** May be called at any time, and more than once. */
  cancel(): void;
  /** Lets the process end although the timer is pending. */
  unref(): this;
}

/**
 * All that code may know of time. Tests and simulations pass their own. Set timers through a `Scope`, which cancels
 * them.
 */
export interface Clock {
  /** Milliseconds since some moment. It never goes back. */
  readonly now: () => number;
  /** Unix time in milliseconds. It jumps when somebody sets the clock. */
  readonly unixMs: () => number;
  /** Like Node's timers, it may be up to a millisecond early. @param ms Infinity for never */
  after(ms: number, callback: () => void): Timer;
  /** Calls back after pending input was handled, like `setImmediate`. */
  soon(callback: () => void): Timer;
}

/** Node fires a longer timer immediately. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

class SystemTimer implements Timer {
  #timeout: NodeJS.Timeout;

  constructor(ms: number, callback: () => void) {
    this.#timeout = this.#set(ms, callback);
  }

  cancel(): void {
    clearTimeout(this.#timeout);
  }

  unref(): this {
    this.#timeout.unref();
    return this;
  }

  #set(ms: number, callback: () => void): NodeJS.Timeout {
    if (ms <= LONGEST_TIMER_MS) return setTimeout(callback, Math.max(0, ms));
    return setTimeout(() => {
      const hasRef = this.#timeout.hasRef();
      this.#timeout = this.#set(ms - LONGEST_TIMER_MS, callback);
      if (!hasRef) this.unref();
    }, LONGEST_TIMER_MS);
  }
}

class SystemImmediate implements Timer {
  readonly #immediate: NodeJS.Immediate;

  constructor(callback: () => void) {
    this.#immediate = setImmediate(callback);
  }

  cancel(): void {
    clearImmediate(this.#immediate);
  }

  unref(): this {
    this.#immediate.unref();
    return this;
  }
}

export const SYSTEM_CLOCK: Clock = {
  now: () => performance.now(),
  unixMs: () => Date.now(),
  after: (ms, callback) => new SystemTimer(ms, callback),
  soon: (callback) => new SystemImmediate(callback),
};
