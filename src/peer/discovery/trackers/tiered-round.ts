import type { Clock } from '../../../runtime/clock.ts';
import type { AnnounceAnswer, Leave, RetryPolicy, TrackerReport } from '../announcement.ts';
import { type AnnounceRound, JITTER, type NextAnnounce, retryMs } from '../announcer.ts';
import type { PlainTracker } from './plain-tracker.ts';
import { refusalOf, TrackerError } from './tracker-error.ts';
import type { TrackerTiers } from './tracker-tiers.ts';
import { withTimeout } from './with-timeout.ts';

/** Trackers of one tier that may be silent at the same time. */
export const MAX_SILENT = 30;

export interface TieredRoundOptions {
  readonly clock: Clock;
  readonly random: () => number;
  readonly retries: RetryPolicy;
  /** After this much silence, the next trackers are asked too. */
  readonly silenceMs: number;
  /** For sending `stopped`. */
  readonly hurry: RetryPolicy;
}

interface Failing {
  readonly error: TrackerError;
  readonly failures: number;
  readonly retryAtMs: number;
}

/**
 * Asks trackers in the order of BEP 12 until one replies. After a few seconds of silence, it asks two more for each
 * silent one, so that many dead trackers cost only seconds. Skips trackers that failed recently.
 *
 * A private content uses one tracker at a time, and stays with it until it fails (BEP 27).
 */
export class TieredRound implements AnnounceRound {
  readonly #tiers: TrackerTiers<PlainTracker>;
  readonly #options: TieredRoundOptions;
  readonly #isPrivate: boolean;
  readonly #failing = new Map<PlainTracker, Failing>();
  /** The tracker of a private content that was asked last. */
  #current: PlainTracker | undefined;

  constructor(tiers: TrackerTiers<PlainTracker>, options: TieredRoundOptions, isPrivate: boolean) {
    this.#tiers = tiers;
    this.#options = options;
    this.#isPrivate = isPrivate;
  }

  /**
   * Returns whether to use a tracker's peers. One that a private content has left may still answer, from its other
   * address.
   */
  accepts(tracker: PlainTracker): boolean {
    return !this.#isPrivate || tracker === this.#current;
  }

  async announce(signal: AbortSignal): Promise<AnnounceAnswer> {
    const { clock, retries, silenceMs } = this.#options;
    const isPrivate = this.#isPrivate;
    const waiting = this.#inOrder().filter((tracker) => (this.#failing.get(tracker)?.retryAtMs ?? 0) <= clock.now());
    const silent = new Set<Promise<AnnounceAnswer | undefined>>();
    while (waiting.length > 0 || silent.size > 0) {
      const more = silent.size === 0 ? 1 : Math.min(2 * silent.size, MAX_SILENT - silent.size);
      for (const tracker of waiting.splice(0, more)) {
        if (isPrivate) this.#current = tracker;
        const asked = this.#ask(tracker, retries, signal).finally(() => silent.delete(asked));
        silent.add(asked);
      }
      const timeoutMs = waiting.length > 0 && !isPrivate ? silenceMs : Number.POSITIVE_INFINITY;
      const answer = await withTimeout(clock, timeoutMs, signal, firstAnswer(silent));
      // The others may still answer. Then their peers are passed on too.
      if (answer) return answer;
    }
    throw this.#noTracker();
  }

  reports(next: NextAnnounce | undefined): TrackerReport[] {
    const all = this.#inOrder();
    const working = all.find((tracker) => tracker.result !== undefined && !this.#failing.has(tracker));
    const nextOf = (tracker: PlainTracker) => {
      if (!next || tracker.isAsking) return undefined;
      if (next.isRetry) {
        const laterMs = Math.max(0, (this.#failing.get(tracker)?.retryAtMs ?? 0) - next.atMs);
        return Number.isFinite(laterMs) ? next.unixMs + Math.round(laterMs) : undefined;
      }
      return tracker === working ? next.unixMs : undefined;
    };
    return all.map((tracker) => {
      const { url, isAsking, result } = tracker;
      return { url: url.href, isAsking, result, nextUnixMs: nextOf(tracker) };
    });
  }

  async stop(leave: Leave): Promise<void> {
    const all = this.#tiers.inOrder().map((tracker) => tracker.stop(this.#options.hurry, leave));
    for (const each of await Promise.allSettled(all)) if (each.status === 'rejected') throw each.reason;
  }

  /** Forgets which trackers could not be reached. Those that refused still get the pause that they want. */
  changed(): void {
    for (const [tracker, { error }] of this.#failing) {
      if (error.code === 'UNREACHABLE' || error.code === 'NO_ANSWER') this.#failing.delete(tracker);
    }
  }

  #inOrder(): PlainTracker[] {
    return [...new Set([this.#current ?? [], this.#tiers.inOrder()].flat())];
  }

  /** @returns undefined if the tracker failed */
  async #ask(tracker: PlainTracker, retries: RetryPolicy, signal: AbortSignal): Promise<AnnounceAnswer | undefined> {
    try {
      const answer = await tracker.announce(retries, signal);
      this.#failing.delete(tracker);
      this.#tiers.answered(tracker);
      return answer;
    } catch (error) {
      if (!(error instanceof TrackerError)) throw error;
      if (!signal.aborted) this.#failed(tracker, error);
      return undefined;
    }
  }

  #failed(tracker: PlainTracker, error: TrackerError): void {
    const failures = (this.#failing.get(tracker)?.failures ?? 0) + 1;
    const waitMs = error.retryAfterMs ?? retryMs(failures - 1) * (1 + JITTER * this.#options.random());
    this.#failing.set(tracker, { error, failures, retryAtMs: this.#options.clock.now() + waitMs });
  }

  /** Returns an error that says why one tracker failed and when to retry. */
  #noTracker(): TrackerError {
    const failing = [...this.#failing.values()];
    const retryAfterMs = Math.max(
      0,
      Math.min(...failing.map(({ retryAtMs }) => retryAtMs)) - this.#options.clock.now(),
    );
    const errors = failing.map(({ error }) => error);
    const error = errors.find((each) => refusalOf(each)) ?? errors[errors.length - 1];
    if (failing.length === 1) return new TrackerError(error.code, error.message, { cause: error, retryAfterMs });
    const message = `none of ${failing.length} trackers answered; one of them: ${error.message}`;
    return new TrackerError('NO_TRACKER', message, { cause: error, retryAfterMs });
  }
}

/** Returns the first answer, or undefined once all have failed. */
function firstAnswer(asked: ReadonlySet<Promise<AnnounceAnswer | undefined>>): Promise<AnnounceAnswer | undefined> {
  return new Promise((resolve, reject) => {
    for (const each of asked) each.then((answer) => answer && resolve(answer), reject);
    Promise.all(asked).then(() => resolve(undefined), reject);
  });
}
