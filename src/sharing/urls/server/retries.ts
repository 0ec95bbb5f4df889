import { HttpError } from '../../../net/http/http-error.ts';
import { WebError } from '../../../peer/swarm/web/web-error.ts';
import { backoffMs } from '../../../runtime/backoff.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import type { Scope } from '../../../runtime/scope.ts';

const DELAYS = { firstMs: 500, longestMs: 60_000 };
/** A timeout has room for at least this many pauses. */
const PAUSES_PER_TIMEOUT = 8;
/** The caller's own timeout comes first, and has the better message. */
export const TIMEOUT_MARGIN_MS = 2_000;
const HOUR_MS = 3_600_000;
const ALWAYS = Number.POSITIVE_INFINITY;
const NEVER_WORKS: ReadonlySet<number | undefined> = new Set([501, 505]);

/** How often to ask again without progress, for each kind of failure. A timeout allows more. */
interface RetryLimits {
  /** It answers, but not with the file. */
  readonly busy: number;
  /** It gives no reply. */
  readonly unreachable: number;
  /** Its reply breaks off. */
  readonly broken: number;
  /** For all waits that the server asks for. They do not count as `busy`. */
  readonly askedMs: number;
}

const FIRST_REQUEST: RetryLimits = { busy: 5, unreachable: 3, broken: 3, askedMs: HOUR_MS };
/** The caller of a route waits for it. */
const FIRST_UNATTENDED: RetryLimits = { ...FIRST_REQUEST, askedMs: 20_000 };
const ATTENDED: RetryLimits = { busy: 8, unreachable: 6, broken: 3, askedMs: HOUR_MS };
/** A background peer outlasts a night without a network. A server that always breaks off would fill the uplink. */
const UNATTENDED: RetryLimits = { busy: ALWAYS, unreachable: ALWAYS, broken: 3, askedMs: ALWAYS };

export interface RetryOptions {
  /** The user waits this long without progress. */
  readonly timeoutMs?: number | undefined;
  /** True in a background peer. */
  readonly isUnattended?: boolean | undefined;
}

/** Waits between the requests to a server that fails. */
export class Retries {
  readonly #options: RetryOptions;
  readonly #onWait: (message: string) => void;
  #used = { busy: 0, unreachable: 0, broken: 0, askedMs: 0 };
  #failingSinceMs: number | undefined;
  /** The server has asked to be left alone until then. */
  #notBeforeMs = 0;
  /** Until a server is known to be there, the address may be mistyped. */
  #isThere = false;
  #hasBegun = false;

  constructor(options: RetryOptions, onWait: (message: string) => void) {
    this.#options = options;
    this.#onWait = onWait;
  }

  /** Whether to retry while a hotel's login page or a maintenance page replaces the file. */
  get waitsOutOutages(): boolean {
    return this.#options.timeoutMs !== undefined || this.#options.isUnattended === true;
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

  /** Call this once the server has offered the file, in this run or an earlier one. */
  begun(): void {
    this.#isThere = true;
    this.#hasBegun = true;
  }

  /** Call this after progress. */
  reset(): void {
    this.#used = { busy: 0, unreachable: 0, broken: 0, askedMs: 0 };
    this.#failingSinceMs = undefined;
  }

  get #limits(): RetryLimits {
    if (this.#options.isUnattended) return this.#hasBegun ? UNATTENDED : FIRST_UNATTENDED;
    return this.#hasBegun ? ATTENDED : FIRST_REQUEST;
  }

  #delayAfter(error: WebError, { clock, random }: Scope): number {
    const { code, status, retryAfterMs, cause } = error;
    const { timeoutMs } = this.#options;
    if (this.#isFinal(error)) throw error;
    this.#isThere ||= code === 'FAILED' || codeOf(cause) === 'DROPPED';
    if (retryAfterMs !== undefined) return this.#askedDelay(error, retryAfterMs);
    this.#failingSinceMs ??= clock.now();
    const hasTime = timeoutMs !== undefined && clock.now() - this.#failingSinceMs < timeoutMs + TIMEOUT_MARGIN_MS;
    const hasNoReply = code === 'UNREACHABLE' || cause instanceof HttpError;
    const kind = status !== undefined ? 'busy' : hasNoReply ? 'unreachable' : 'broken';
    if (this.#used[kind] >= this.#limits[kind] && !hasTime) throw error;
    const longestMs = Math.max(DELAYS.firstMs, (timeoutMs ?? ALWAYS) / PAUSES_PER_TIMEOUT);
    // A room of machines must not ask again together.
    return Math.min(longestMs, backoffMs(DELAYS, this.#used[kind]++)) * (1 + random.next() / 2);
  }

  #askedDelay(error: WebError, ms: number): number {
    this.#used.askedMs += ms;
    if (this.#used.askedMs <= (this.#options.timeoutMs ?? this.#limits.askedMs)) return ms;
    const message = `${error.message}, and asks to wait ${Math.ceil(ms / 1_000)} s; try again then`;
    throw new WebError(error.code, message, { status: error.status, retryAfterMs: ms, cause: error });
  }

  #isFinal(error: WebError): boolean {
    // The login page of a hotel has a wrong certificate too.
    if (isPermanent(error)) return codeOf(error.cause) !== 'UNTRUSTED' || this.#limits !== UNATTENDED;
    if (this.#isThere || error.code !== 'UNREACHABLE' || codeOf(error.cause) === 'DROPPED') return false;
    const isSilent = error.cause === undefined || codeOf((error.cause as Error).cause) === 'ETIMEDOUT';
    return !isSilent || this.#options.timeoutMs === undefined;
  }
}

/** Returns whether a repeat cannot help, unless the user changes something. */
export function isPermanent({ code, status, cause }: WebError): boolean {
  return code === 'NO_FILE' || code === 'NOT_ALLOWED' || NEVER_WORKS.has(status) || codeOf(cause) === 'UNTRUSTED';
}
