import { Backoff } from '../../runtime/backoff.ts';
import { REFUSALS, type TransportCounters } from './member-transport.ts';

/** The shortest interval between two summaries. It doubles with each summary while refusals continue. */
const WARN_MS = 10_000;
const MAX_WARN_MS = 3_600_000;
/**
 * Fewer refusals than this are reported with the next ones. A member's datagram may arrive too late for a connection
 * that is being made.
 */
const WORTH_A_WARNING = 3;

/** Summarizes refusals at most every WARN_MS, so that neither a flood nor a persistent neighbour fills the log. */
export class RefusalLog {
  readonly #counters: TransportCounters;
  readonly #warn: (message: string) => void;
  #reported: TransportCounters;
  #reportAt = 0;
  readonly #pause = new Backoff({ firstMs: WARN_MS, longestMs: MAX_WARN_MS });

  constructor(counters: TransportCounters, warn: (message: string) => void) {
    this.#counters = counters;
    this.#warn = warn;
    this.#reported = { ...counters };
  }

  tick(now: number): void {
    if (now < this.#reportAt) return;
    const news = REFUSALS.map(({ counter, what }) => ({
      count: this.#counters[counter] - this.#reported[counter],
      what,
    }));
    const refused = news.filter(({ count }) => count > 0).map(({ count, what }) => `${count} ${what}`);
    if (refused.length === 0) {
      this.#pause.reset();
      return;
    }
    if (news.reduce((sum, { count }) => sum + count, 0) < WORTH_A_WARNING) return;
    this.#warn(`refused from the cluster's network: ${refused.join(', ')}`);
    this.#reported = { ...this.#counters };
    this.#reportAt = now + this.#pause.next();
  }
}
