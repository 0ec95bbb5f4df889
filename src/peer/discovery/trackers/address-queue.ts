import type { Clock } from '../../../runtime/clock.ts';
import { stopped, TrackerError } from './tracker-error.ts';

/** Requests in flight to an address that answers. Further ones wait, so that a thousand contents do not flood it. */
export const MAX_IN_FLIGHT = 50;
/** The same until it has answered, and after it has stopped doing so. A silent tracker thus holds few connections. */
export const MAX_PROBES = 2;

/** Lets a request begin, or fails it with this error. */
type Waiter = (failure?: TrackerError) => void;

/**
 * The requests of all contents to one address of one tracker. If the address turns out to be dead or silent, the requests
 * that wait fail too, instead of each waiting for a timeout of its own.
 */
export class AddressQueue {
  /** True once it has answered `/announce` as a tracker does; see `named-by-strangers.ts`. */
  isProvenTracker = false;
  #isAnswering = false;
  #answers = 0;
  #inFlight = 0;
  readonly #waiting = new Set<Waiter>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @throws {TrackerError} of this request or of an earlier one; STOPPED if the signal aborts first */
  async run<Result>(signal: AbortSignal, request: () => Promise<Result>): Promise<Result> {
    await this.#enter(signal);
    const answersBefore = this.#answers;
    try {
      const result = await request();
      this.#answered();
      return result;
    } catch (error) {
      if (error instanceof TrackerError) this.#failed(error, answersBefore);
      throw error;
    } finally {
      // When the peer stops, thousands of requests time out together. Their timers must fire before the next one connects.
      if (signal.aborted) this.#clock.soon(() => this.#release());
      else this.#release();
    }
  }

  #release(): void {
    this.#inFlight--;
    this.#admit();
  }

  #enter(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return Promise.reject(stopped(signal));
    return new Promise((resolve, reject) => {
      const leave = () => waiter(stopped(signal));
      const waiter: Waiter = (failure) => {
        this.#waiting.delete(waiter);
        signal.removeEventListener('abort', leave);
        if (failure) reject(failure);
        else resolve();
      };
      this.#waiting.add(waiter);
      signal.addEventListener('abort', leave);
      this.#admit();
    });
  }

  #admit(): void {
    for (const waiter of this.#waiting) {
      if (this.#inFlight >= (this.#isAnswering ? MAX_IN_FLIGHT : MAX_PROBES)) return;
      this.#inFlight++;
      waiter();
    }
  }

  #answered(): void {
    this.#isAnswering = true;
    this.#answers++;
  }

  #failed(error: TrackerError, answersBefore: number): void {
    const { code } = error;
    if (code === 'REFUSED' || code === 'MALFORMED_REPLY') this.#answered();
    const isSilence = code === 'NO_ANSWER' || code === 'UNREACHABLE';
    // A tracker that has answered others meanwhile has only lost this request.
    if (!isSilence || this.#answers !== answersBefore) return;
    this.#isAnswering = false;
    for (const waiter of this.#waiting) waiter(error);
  }
}
