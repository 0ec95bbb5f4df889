import { backoffMs } from '../../runtime/backoff.ts';
import type { Scope } from '../../runtime/scope.ts';
import { WebError } from '../swarm/web/web-error.ts';

const DELAYS = { firstMs: 500, longestMs: 60_000 };
const BUSY: ReadonlySet<number | undefined> = new Set([408, 429, 502, 503, 504]);
const HOUR_MS = 3_600_000;
const ALWAYS = Number.POSITIVE_INFINITY;

/** How often to ask again without progress, for each kind of failure. */
export interface RetryLimits {
  readonly busy: number;
  readonly unreachable: number;
  readonly broken: number;
  /** For all waits by `Retry-After` together. They do not count as `busy`. */
  readonly askedMs: number;
}

/** A mistyped URL must fail immediately. */
export const FIRST_REQUEST: RetryLimits = { busy: 5, unreachable: 0, broken: 0, askedMs: HOUR_MS };
export const ATTENDED: RetryLimits = { busy: 8, unreachable: 6, broken: 3, askedMs: HOUR_MS };
/** A background peer outlasts a night without a network. A server that always breaks off would fill the uplink. */
export const UNATTENDED: RetryLimits = { busy: ALWAYS, unreachable: ALWAYS, broken: 3, askedMs: ALWAYS };

/** Waits between the requests to a server that fails. */
export class Retries {
  readonly #patience: RetryLimits;
  readonly #onWait: (message: string) => void;
  #used = { busy: 0, unreachable: 0, broken: 0, askedMs: 0 };
  /** The server has asked to be left alone until then. */
  #notBeforeMs = 0;

  constructor(patience: RetryLimits, onWait: (message: string) => void) {
    this.#patience = patience;
    this.#onWait = onWait;
  }

  /** Repeats the work until it succeeds. @throws its last error; the reason of the scope's signal */
  async run<Result>(scope: Scope, work: () => Promise<Result>): Promise<Result> {
    for (;;) {
      const leftMs = this.#notBeforeMs - scope.clock.now();
      // A timer holds no more than 24 days.
      if (leftMs > 0) await scope.sleep(Math.min(leftMs, HOUR_MS));
      if (leftMs > HOUR_MS) continue;
      try {
        return await work();
      } catch (error) {
        if (!(error instanceof WebError) || scope.isClosed) throw error;
        const ms = this.#delayAfter(error, scope);
        this.#notBeforeMs = scope.clock.now() + ms;
        this.#onWait(`${error.message}; asking again in ${Math.ceil(ms / 1_000)} s`);
      }
    }
  }

  /** Call this after progress. */
  reset(): void {
    this.#used = { busy: 0, unreachable: 0, broken: 0, askedMs: 0 };
  }

  #delayAfter(error: WebError, { random }: Scope): number {
    const { code, status, retryAfterMs } = error;
    if (code === 'NO_FILE' || code === 'NOT_ALLOWED') throw error;
    if (retryAfterMs !== undefined) {
      this.#used.askedMs += retryAfterMs;
      if (this.#used.askedMs <= this.#patience.askedMs) return retryAfterMs;
      const message = `${error.message}, and asks to wait ${Math.ceil(retryAfterMs / 1_000)} s; try again then`;
      throw new WebError(code, message, { status, cause: error });
    }
    const kind = code === 'UNREACHABLE' ? 'unreachable' : BUSY.has(status) ? 'busy' : 'broken';
    if (this.#used[kind] >= this.#patience[kind]) throw error;
    // A room of machines must not ask again together.
    return backoffMs(DELAYS, this.#used[kind]++) * (1 + random.next() / 2);
  }
}
