// A dead connection looks like a slow one, so silence alone is no reason to close it. It only allows a second
// connection to the same peer, and `TwinConnections` keeps the one that delivers.
//
// Time is counted in ticks of a second. If this process stalls, its peers therefore do not seem silent.

/** Swarmkeeper peers send each other a heartbeat this often, even while they choke or wait for a rate limit. */
export const HEARTBEAT_TICKS = 2;
/** A connection is silent if expected bytes stay away for this long. */
export const SILENT_TICKS = 5;
/** The longer timeout after a long gap ends once bytes have arrived in this many ticks without another such gap. */
const STEADY_TICKS = 3;
/** A connection is proven if bytes still arrive at this age. Some paths carry only the short first messages. */
const PROVEN_TICKS = 3;

/** Notices that one connection delivers nothing. Does no I/O. */
export class Liveness {
  #ageTicks = 0;
  #quietTicks = 0;
  #timeoutTicks = SILENT_TICKS;
  #steadyTicks = 0;
  #receivedBytes = 0;
  #isProven = false;

  get ageTicks(): number {
    return this.#ageTicks;
  }

  /** Ticks since the last byte in which bytes were expected. */
  get quietTicks(): number {
    return this.#quietTicks;
  }

  /** Stays true until a byte arrives. */
  get isSilent(): boolean {
    return this.#quietTicks >= this.#timeoutTicks;
  }

  get isProven(): boolean {
    return this.#isProven;
  }

  /**
   * @param receivedBytes all bytes that have arrived so far
   * @param isExpecting true if the peer should send something now
   */
  tick(receivedBytes: number, isExpecting: boolean): void {
    this.#ageTicks++;
    if (receivedBytes === this.#receivedBytes) {
      if (isExpecting) this.#quietTicks++;
      return;
    }
    this.#receivedBytes = receivedBytes;
    this.#isProven = this.#ageTicks >= PROVEN_TICKS;
    if (this.#quietTicks >= SILENT_TICKS) this.allowGapsOf(this.#quietTicks);
    else if (++this.#steadyTicks >= STEADY_TICKS) this.#timeoutTicks = SILENT_TICKS;
    this.#quietTicks = 0;
  }

  /** Raises the timeout, so that a slow link is not replaced at each gap. */
  allowGapsOf(ticks: number): void {
    this.#timeoutTicks = Math.max(this.#timeoutTicks, 2 * ticks);
    this.#steadyTicks = 0;
  }
}
