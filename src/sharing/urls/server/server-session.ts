import { COOKIE_LIMITS, Cookies } from '../../../net/http/cookies.ts';
import { retryAfterMs, statedRange } from '../../../peer/swarm/web/range-reply.ts';
import { statusError, WebError } from '../../../peer/swarm/web/web-error.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import type { WebAddress } from '../typed-url.ts';
import type { UrlProgress } from '../url-progress.ts';
import type { Web, WebReply } from '../web.ts';
import type { ConnectionSlots, Slot } from './connection-slots.ts';
import { type RangeForm, RangeForms, refusesForm } from './range-forms.ts';
import { parseRateLimit } from './rate-limit.ts';
import { Reply } from './reply.ts';
import { Retries, type RetryOptions, TIMEOUT_MARGIN_MS } from './retries.ts';

/** A connection that is silent this long is given up. The time doubles with each such failure. */
export const SILENCE_MS = 30_000;
const SHORTEST_SILENCE_MS = 5_000;
/** For the first byte of a file, unless there is a timeout. A proxy may scan the whole file before it sends any. */
export const FIRST_BYTE_MS = 5 * 60_000;
/** Node fires a longer timer immediately. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;
/** After this many refusals, an urgent request waits for its turn like any other. */
const URGENT_TRIES = 5;
const URGENT_PAUSE_MS = 1_000;
const WITH_FILE: ReadonlySet<number> = new Set([200, 203, 206]);
const TOO_MANY: ReadonlySet<number | undefined> = new Set([421, 429, 503, 509]);

export interface SessionOptions extends RetryOptions {
  readonly web: Web;
  readonly slots: ConnectionSlots;
  readonly progress: UrlProgress;
  /** True if its caller should not wait for the end of other downloads. */
  readonly isUrgent?: boolean | undefined;
  /** Is told why the server is asked again. */
  readonly onRetry?: ((message: string) => void) | undefined;
}

export interface Wanted {
  /** The first byte. The reply may begin earlier, or end before the file does. */
  readonly from?: number;
  readonly size?: number | undefined;
  /** The version of the bytes before `from`. */
  readonly validator?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  /** See `SlotRequest`. */
  readonly isUrgent?: boolean | undefined;
}

/** All requests of one download to its server, with what they share: cookies, retries, and what the server accepts. */
export class ServerSession {
  readonly address: WebAddress;
  readonly options: SessionOptions;
  readonly retries: Retries;
  /** Is called while it waits for other downloads from the same server. */
  onQueued: (() => void) | undefined;
  readonly #forms = new RangeForms();
  readonly #cookies: Cookies;
  #silences = 0;

  constructor(address: WebAddress, options: SessionOptions) {
    const { progress, onRetry } = options;
    const { count, bytes } = COOKIE_LIMITS;
    this.address = address;
    this.options = options;
    this.retries = new Retries(options, (message) => {
      progress.retry(message);
      onRetry?.(message);
    });
    this.#cookies = new Cookies(() =>
      progress.note(`the server sets more than ${count} cookies, or one of more than ${bytes} bytes; some are ignored`),
    );
  }

  /**
   * Returns a reply with bytes of the file, or with status 416 if the file has no byte at `from`. It does not retry.
   * @param parent the reply ends with it, or with its `close`
   * @throws {WebError} or the reason of the scope's signal
   */
  async open(wanted: Wanted, parent: Scope): Promise<Reply> {
    let refusal: unknown;
    for (const form of this.#forms.toTry(wanted.from ?? 0, wanted.size)) {
      try {
        const reply = await this.#openInTurn(form, wanted, parent);
        this.#forms.accepted(form);
        return reply;
      } catch (error) {
        if (!(error instanceof WebError) || !refusesForm(form, error.status)) throw error;
        if (form.range === undefined || refusal === undefined) refusal = error;
      }
    }
    throw refusal;
  }

  async #openInTurn(form: RangeForm, wanted: Wanted, parent: Scope): Promise<Reply> {
    const { slots, progress } = this.options;
    const onWait = () => {
      progress.advance();
      this.onQueued?.();
    };
    for (let refusals = 0; ; refusals++) {
      const scope = parent.child();
      const isUrgent = wanted.isUrgent === true && refusals < URGENT_TRIES;
      const slot = await slots.take(new URL(this.address.url).origin, { isUrgent, onWait }, scope);
      try {
        return await this.#request(form, wanted, slot, scope);
      } catch (error) {
        const mayWaitForSlot = isCrowded(error, this.options) && !scope.isClosed && slot.refused();
        void scope.close();
        if (!mayWaitForSlot || (error as WebError).retryAfterMs !== undefined) throw error;
      }
      if (isUrgent) await parent.sleep(URGENT_PAUSE_MS);
    }
  }

  async #request({ from, range }: RangeForm, wanted: Wanted, slot: Slot, scope: Scope): Promise<Reply> {
    const { web, progress } = this.options;
    const headers = {
      accept: '*/*',
      'accept-encoding': 'identity',
      ...wanted.headers,
      ...(range !== undefined && { range }),
      ...(from > 0 && wanted.validator !== undefined && { 'if-range': wanted.validator }),
    };
    let isFirstByte = from === 0;
    const connected = Promise.withResolvers<void>();
    const extras = { cookies: this.#cookies, sources: scope.environment.sources, onConnect: connected.resolve };
    const asked = web(this.address, headers, scope.signal, extras);
    await this.#unlessSilent(Promise.race([connected.promise, asked]), false, scope);
    const reply = await this.#unlessSilent(asked, isFirstByte, scope);
    const isPastEnd = reply.status === 416 && from > 0 && (statedRange(416, reply.headers).total ?? from + 1) <= from;
    if (!WITH_FILE.has(reply.status) && !isPastEnd) throw refusalIn(reply, scope.clock.unixMs());
    const awaitData = async <Result>(next: Promise<Result>) => {
      const result = await this.#unlessSilent(next, isFirstByte, scope);
      isFirstByte = false;
      slot.advanced();
      progress.advance();
      return result;
    };
    return new Reply(reply, { scope, from, slot, awaitData });
  }

  async #unlessSilent<Result>(work: Promise<Result>, isFirstByte: boolean, scope: Scope): Promise<Result> {
    const { timeoutMs = FIRST_BYTE_MS - TIMEOUT_MARGIN_MS } = this.options;
    const longestMs = Math.min(Math.max(SILENCE_MS, timeoutMs + TIMEOUT_MARGIN_MS), LONGEST_TIMER_MS);
    // A timeout must leave room for another connection.
    const firstMs = Math.min(SILENCE_MS, Math.max(SHORTEST_SILENCE_MS, timeoutMs / 2));
    const ms = isFirstByte ? longestMs : Math.min(longestMs, firstMs * 2 ** this.#silences);
    const timer = scope.after(ms, () => {
      this.#silences++;
      void scope.close(new WebError('UNREACHABLE', `it sent nothing for ${Math.round(ms / 1_000)} seconds`));
    });
    try {
      return await untilAborted(work, scope.signal);
    } finally {
      timer.cancel();
    }
  }
}

function refusalIn({ status, headers, proxyAdvice }: WebReply, unixMs: number): WebError {
  const quotaMs = parseRateLimit(headers, unixMs);
  // GitHub reports a quota that is used up with 403.
  const isLimited = status === 403 && quotaMs !== undefined && headers['x-ratelimit-remaining'] === '0';
  if (isLimited) return new WebError('FAILED', 'it has reached its rate limit', { status: 429, retryAfterMs: quotaMs });
  const error = statusError(status, retryAfterMs(headers, unixMs) ?? (TOO_MANY.has(status) ? quotaMs : undefined));
  if (proxyAdvice) error.message += `, or the proxy does; ${proxyAdvice}`;
  return error;
}

/** Returns whether this is how servers refuse one connection too many. */
function isCrowded(error: unknown, { isUrgent }: SessionOptions): boolean {
  if (!(error instanceof WebError)) return false;
  // This status usually means missing credentials, which an urgent caller must learn now.
  if (error.status === 403) return !isUrgent;
  const cause = error.cause as Error | undefined;
  return TOO_MANY.has(error.status) || codeOf(cause) === 'DROPPED' || codeOf(cause?.cause) === 'ECONNREFUSED';
}
