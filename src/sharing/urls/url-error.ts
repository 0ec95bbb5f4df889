import { DowngradeError } from '../../net/http/http-error.ts';
import { shownUrl, WebError } from '../../peer/swarm/web/web-error.ts';
import { CodedError } from '../../runtime/coded-error.ts';

export type UrlErrorCode =
  /** The URL, a header or an option is wrong. */
  | 'BAD_REQUEST'
  | 'CANNOT_FETCH'
  /** The server sends a web page, or a damaged torrent. */
  | 'NOT_A_TORRENT'
  /** The text is no digest, or its file has none for this URL. */
  | 'BAD_DIGEST'
  /** The server's bytes have another digest. */
  | 'WRONG_DIGEST'
  /** Another download writes to the same path. */
  | 'IN_USE';

/** No message has the query of a URL, its password or the value of a header. */
export class UrlError extends CodedError<UrlErrorCode> {
  override readonly name = 'UrlError';
}

/**
 * Names the server in a `WebError`, and returns any other error unchanged.
 * @param advice for a failure that has none of its own
 */
export function cannotFetch(url: URL, cause: unknown, advice = ''): unknown {
  if (!(cause instanceof WebError)) return cause;
  const message = `cannot fetch ${shownUrl(url)}: ${cause.message}${adviceFor(cause) ?? advice}`;
  return new UrlError('CANNOT_FETCH', message, { cause });
}

function adviceFor({ status, cause }: WebError): string | undefined {
  if (cause instanceof DowngradeError) return `; if you accept that, get ${shownUrl(cause.to)} itself`;
  if (status === 401 || status === 403) return '; check the URL, and give valid credentials with --header';
  if (status === 511) return '; log in to this network with a browser';
  if (status === 407) return '; check the user name and the password in the proxy variable';
  return status === 404 || status === 410 ? '; check the URL' : undefined;
}
