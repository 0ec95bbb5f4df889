/** Under steady load, a thread begins a turn of its event loop at most this often. */
export const TURN_MS = 10;
/** The load is steady if this many handshakes began within as many turns. With fewer, a rest would gather nothing. */
const RECENT_HANDSHAKES = 16;

/**
 * Lets an HTTPS thread rest while work gathers. A thread that wakes for each packet finds the CPU's caches cold, and wakes the serve
 * thread and the disk for each announce.
 *
 * A thread with few connections never rests, and neither does one whose turns are full.
 */
export class TurnPace {
  /** When the last handshakes began, oldest first. Times are milliseconds of `performance.now`. */
  readonly #handshakes: number[] = new Array(RECENT_HANDSHAKES).fill(Number.NEGATIVE_INFINITY);
  #turnBeganAt = Number.NEGATIVE_INFINITY;

  noteHandshake(now: number): void {
    this.#handshakes.shift();
    this.#handshakes.push(now);
  }

  /** Returns for how many milliseconds to rest. Call this when the thread has done all its work. */
  restMs(now: number): number {
    const isSteady = now - this.#handshakes[0] < RECENT_HANDSHAKES * TURN_MS;
    const restMs = isSteady ? Math.max(0, this.#turnBeganAt + TURN_MS - now) : 0;
    this.#turnBeganAt = now + restMs;
    return restMs;
  }
}
