import { type Clock, SYSTEM_CLOCK, type Timer } from '../../../runtime/clock.ts';

/** For tests with real sockets, whose replies take real time: a clock that runs by itself, but faster or ahead. */
export class HurriedClock implements Clock {
  /** Is added to the time. Timers ignore it. */
  aheadMs = 0;
  /** Timers that are set while this is true never fire. */
  dropsTimers = false;
  readonly #speed: number;

  readonly now = (): number => SYSTEM_CLOCK.now() * this.#speed + this.aheadMs;
  readonly unixMs = SYSTEM_CLOCK.unixMs;
  readonly soon = SYSTEM_CLOCK.soon;

  constructor(speed = 1) {
    this.#speed = speed;
  }

  readonly after = (ms: number, callback: () => void): Timer =>
    SYSTEM_CLOCK.after(ms / this.#speed, this.dropsTimers ? () => {} : callback);
}
