import type { Timer } from './clock.ts';
import type { Scope } from './scope.ts';

/** Calls back once if `refresh` is not called for a while. A refresh only reads the clock, so it suits hot paths. */
export class Watchdog {
  readonly #scope: Scope;
  #refreshedAtMs: number;
  #timer: Timer;

  constructor(scope: Scope, silenceMs: number, onSilence: () => void) {
    this.#scope = scope;
    this.#refreshedAtMs = scope.clock.now();
    const look = () => {
      const leftMs = this.#refreshedAtMs + silenceMs - scope.clock.now();
      if (leftMs > 0) this.#timer = scope.after(leftMs, look);
      else onSilence();
    };
    this.#timer = scope.after(silenceMs, look);
  }

  refresh(): void {
    this.#refreshedAtMs = this.#scope.clock.now();
  }

  cancel(): void {
    this.#timer.cancel();
  }
}
