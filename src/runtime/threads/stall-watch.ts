/**
 * Notices that this thread stood still, as in a suspended process or virtual machine. Whatever the thread reads just afterwards may
 * have waited in a socket all that time. It cannot tell which input did, so all input counts as delayed until the thread has caught up.
 */
export class StallWatch {
  /** When the thread was last seen running. Nothing is watched before the first turn. */
  #seenAt = Number.POSITIVE_INFINITY;
  /** At most MOST_STALLS, oldest first. */
  readonly #stalls: Stall[] = [];

  /** Identifies the last stall; 0 if there was none. */
  get lastStall(): number {
    return this.#stalls.at(-1)?.wokeAt ?? 0;
  }

  /** Call this from a timer, every STALL_TURN_MS. */
  turn(): void {
    const now = performance.now();
    this.#look(now);
    this.#seenAt = now;
    for (const stall of this.#stalls) if (++stall.turns === CATCH_UP_TURNS) stall.caughtUpAt = now;
  }

  /**
   * Returns for how many milliseconds stalls may have delayed some input, before and after it was read. Usually that is 0.
   * @param readAt in milliseconds of `performance.now`; by default now
   */
  delayMs(readAt?: number): number {
    const now = performance.now();
    this.#look(now);
    const stalls = this.#stalls;
    let ms = 0;
    for (let at = stalls.length - 1; at >= 0 && (readAt ?? now) < stalls[at].caughtUpAt; at--) ms += stalls[at].ms;
    return ms;
  }

  /** Describes the delay of what this thread reads now, if there is one, for `include`. */
  current(): SharedStall | undefined {
    const ms = this.delayMs();
    return ms === 0 ? undefined : { ms, wokeAt: this.lastStall + processClockOffset() };
  }

  /** Counts the stall of another thread, whose input this one is about to process, except for what this one has counted already. */
  include(other: SharedStall): void {
    this.#look(performance.now());
    const wokeAt = other.wokeAt - processClockOffset();
    const overlapWith = (own: Stall) => Math.min(wokeAt, own.wokeAt) - Math.max(wokeAt - other.ms, own.wokeAt - own.ms);
    const ms = this.#stalls.reduce((rest, own) => rest - Math.max(0, overlapWith(own)), other.ms);
    if (ms > STALL_MS) this.#add(wokeAt, ms);
  }

  #look(now: number): void {
    const ms = now - this.#seenAt;
    if (ms <= STALL_MS) return;
    this.#seenAt = now;
    this.#add(now, ms);
  }

  #add(wokeAt: number, ms: number): void {
    this.#stalls.push({ wokeAt, ms, turns: 0, caughtUpAt: Number.POSITIVE_INFINITY });
    if (this.#stalls.length > MOST_STALLS) this.#stalls.shift();
  }
}

/** `wokeAt` is in milliseconds of `process.hrtime`, which all threads share. */
export type SharedStall = Pick<Stall, 'ms' | 'wokeAt'>;

function processClockOffset(): number {
  return Number(process.hrtime.bigint()) / 1e6 - performance.now();
}

interface Stall {
  readonly wokeAt: number;
  /** Up to one turn too long. */
  readonly ms: number;
  /** Turns since it ended. */
  turns: number;
  caughtUpAt: number;
}

export const STALL_TURN_MS = 250;
/** A longer time without a turn is a stall. */
const STALL_MS = 1_000;
/**
 * The first turn comes immediately, so catching up takes half a second. Turns are counted instead of time, because the event loop reads
 * its sockets between any two of them, however slow the machine is.
 */
const CATCH_UP_TURNS = 3;
const MOST_STALLS = 8;
