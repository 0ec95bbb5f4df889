import { HttpError, type HttpErrorCode } from '../../../net/http/http-error.ts';
import { CodedError } from '../../../runtime/coded-error.ts';

/** A request fails after this much silence. */
export const SILENCE_MS = 30_000;

export type WebErrorCode =
  /** The rules for addresses from strangers forbid the URL (`../../base/named-by-strangers.ts`). */
  | 'NOT_ALLOWED'
  /** The server cannot be reached, or is silent. */
  | 'UNREACHABLE'
  /** The server does not have the file, has one of another size, or redirects to a place that we do not follow. */
  | 'NO_FILE'
  /** The server failed to send the file, and may succeed later. */
  | 'FAILED';

/** A web server did not send what we asked for. The message is a clause, such as `it answers with HTTP status 404`. */
export class WebError extends CodedError<WebErrorCode> {
  override readonly name = 'WebError';
  /** When to ask again, if the server says so. */
  readonly retryAfterMs: number | undefined;
  /** Of the reply, if that is the problem. */
  readonly status: number | undefined;

  constructor(
    code: WebErrorCode,
    message: string,
    options: ErrorOptions & Partial<Pick<WebError, 'retryAfterMs' | 'status'>> = {},
  ) {
    super(code, message, options);
    this.retryAfterMs = options.retryAfterMs;
    this.status = options.status;
  }
}

const CODES: Readonly<Record<HttpErrorCode, WebErrorCode>> = {
  UNREACHABLE: 'UNREACHABLE',
  UNTRUSTED: 'UNREACHABLE',
  DROPPED: 'UNREACHABLE',
  MALFORMED: 'UNREACHABLE',
  TIMED_OUT: 'UNREACHABLE',
  BAD_REDIRECT: 'NO_FILE',
  TOO_LARGE: 'NO_FILE',
  NO_REPLY: 'FAILED',
  INCOMPLETE: 'FAILED',
  BAD_ENCODING: 'FAILED',
};

/** Converts an `HttpError`, and returns any other error unchanged. */
export function asWebError(cause: unknown): unknown {
  if (!(cause instanceof HttpError)) return cause;
  const { code, message, redirectHost } = cause;
  if (redirectHost === undefined) return new WebError(CODES[code], `it ${message}`, { cause });
  return new WebError('FAILED', `it redirects to ${redirectHost}, which ${message}`, { cause });
}

/** Treats any error of a request as a failure of its server. */
export function asFailure(cause: unknown): WebError {
  return cause instanceof WebError ? cause : new WebError('FAILED', String(cause), { cause });
}

export function silenceError(code: WebErrorCode): WebError {
  return new WebError(code, `it sent nothing for ${SILENCE_MS / 1_000} seconds`);
}

/** Returns the error for a reply that does not carry the file. */
export function statusError(status: number, retryAfterMs?: number): WebError {
  const message = `it answers with HTTP status ${status}`;
  if (status < 500 && status !== 408 && status !== 429) return new WebError('NO_FILE', message, { status });
  return new WebError('FAILED', message, { retryAfterMs, status });
}

/** Returns a URL without its user name, password and query, which may be secret. */
export function shownUrl(url: string | URL): string {
  const { origin, pathname } = new URL(url);
  return origin + pathname;
}
