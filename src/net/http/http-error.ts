import type { IncomingHttpHeaders } from 'node:http';
import { CodedError, codeOf } from '../../runtime/coded-error.ts';
import { isUntrusted } from '../client-tls.ts';
import { NoSourceError } from '../source-addresses.ts';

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

export interface RequestFailure {
  readonly code: HttpErrorCode;
  /** See `HttpError`. */
  readonly message: string;
}

/** Says why a request got no reply. @param cause from the system, TLS or Node's parser */
export function failureOf(cause: Error, hasProxy: boolean): RequestFailure {
  if (cause instanceof NoSourceError) return { code: 'UNREACHABLE', message: `is not asked: ${cause.message}` };
  // The message of a proxy's error may have its password.
  const code = codeOf(cause) ?? (hasProxy ? cause.name : cause.message);
  const certificate = certificateProblem(code);
  if (certificate) return { code: 'UNTRUSTED', message: certificate };
  if (code.startsWith('HPE_')) return { code: 'MALFORMED', message: `sends a reply that is not valid HTTP (${code})` };
  if (code === 'EPROTO' || code.startsWith('ERR_SSL_')) {
    return { code: 'MALFORMED', message: `does not answer with a TLS that this machine accepts (${code})` };
  }
  if (code === 'ECONNRESET' || code === 'EPIPE') {
    const orProxy = hasProxy ? ', or the proxy did' : '';
    return { code: 'DROPPED', message: `dropped the connection without a reply${orProxy} (${code})` };
  }
  return { code: 'UNREACHABLE', message: `cannot be reached${hasProxy ? ' through the proxy' : ''} (${code})` };
}

/** Returns undefined unless the code is about a certificate. The words follow the name of its server. */
export function certificateProblem(code: string): string | undefined {
  if (!/CERT|UNABLE_TO_VERIFY|^INVALID_(?:CA|PURPOSE)$/.test(code)) return undefined;
  return `has a certificate that this machine does not trust (${code}); ${adviceFor(code)}`;
}

function adviceFor(code: string): string {
  if (isUntrusted(code)) return "to trust it, set SSL_CERT_FILE to a file with its authority's certificate";
  if (/EXPIRED|NOT_YET_VALID/.test(code)) return "check this machine's clock, or tell the server's operator";
  if (/ALTNAME/.test(code)) return 'it is for another host, so check the name, or log in to this network';
  return "tell the server's operator, or name its authority in SSL_CERT_FILE";
}
