import type { IncomingHttpHeaders } from 'node:http';
import { CodedError } from '../../runtime/coded-error.ts';

export type HttpErrorCode =
  /** The look-up or the connection failed. The cause is the system's error. */
  | 'UNREACHABLE'
  /** The certificate of the server or of the proxy was refused. */
  | 'UNTRUSTED'
  /** The connection was open, and ended before the reply began. */
  | 'DROPPED'
  /** The head of the reply is not valid HTTP, or TLS has failed for another reason than a certificate. */
  | 'MALFORMED'
  /** The server changed to another protocol. */
  | 'NO_REPLY'
  | 'TIMED_OUT'
  /** There are too many redirects, or one leads to another protocol. */
  | 'BAD_REDIRECT'
  | 'TOO_LARGE'
  /** The body broke off. The cause is the system's error. */
  | 'INCOMPLETE'
  /** The body cannot be decompressed, or is too large then. */
  | 'BAD_ENCODING';

/**
 * A request failed. The message lacks its subject, so that the caller can name the server: `sends more than 9 bytes`.
 */
export class HttpError extends CodedError<HttpErrorCode> {
  override readonly name = 'HttpError';
  /** The host that gave no reply, if a redirect has named it. */
  readonly redirectHost: string | undefined;

  constructor(
    code: HttpErrorCode,
    message: string,
    options: ErrorOptions & { redirectHost?: string | undefined } = {},
  ) {
    super(code, message, options);
    this.redirectHost = options.redirectHost;
  }
}

/** A redirect from HTTPS to HTTP was not followed. */
export class DowngradeError extends HttpError {
  /** It may contain secrets. */
  readonly to: URL;

  constructor(to: URL) {
    super('BAD_REDIRECT', 'redirects from HTTPS to HTTP, where others could read and change the data');
    this.to = to;
  }
}

/** A proxy has refused to connect to the server. */
export class TunnelError extends HttpError {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;

  constructor(status: number, headers: IncomingHttpHeaders) {
    super('UNREACHABLE', `cannot be reached through the proxy (HTTP status ${status})`);
    this.status = status;
    this.headers = headers;
  }
}
