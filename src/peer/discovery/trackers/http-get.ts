import type { Agent } from 'node:http';
import { clientTls } from '../../../net/client-tls.ts';
import { type HttpTarget, httpRequest } from '../../../net/http/http-client.ts';
import { HttpError, type HttpErrorCode } from '../../../net/http/http-error.ts';
import { decompress, readBody } from '../../../net/http/reply-body.ts';
import { withTimeLimits } from '../../../net/http/time-limits.ts';
import type { SourceAddresses } from '../../../net/source-addresses.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { HostAddress } from './tracker-address.ts';
import { stopped, TrackerError, type TrackerErrorCode } from './tracker-error.ts';

export const HTTP_TIMEOUT_MS = 30_000;
export const MAX_REDIRECTS = 5;

export interface HttpGetOptions {
  readonly scope: Scope;
  readonly signal: AbortSignal;
  /** Longest accepted body, in bytes, both before and after decompression. */
  readonly maxBytes: number;
  /** Time limit for the whole request, including redirects and slow replies. Default: HTTP_TIMEOUT_MS. */
  readonly timeoutMs?: number;
  /** The address of the URL's host, if known. */
  readonly at?: HostAddress | undefined;
  /** Keeps the connection to `at` open for further requests. A redirect does not use it. */
  readonly agent?: Agent | undefined;
  /**
   * Returns the addresses to which a redirect may lead. By default, all redirects are followed.
   * @param redirectedBy the address of the server that redirects
   * @throws {TrackerError} if the redirect must not be followed
   */
  readonly follow?: ((to: URL, redirectedBy: string, signal: AbortSignal) => Promise<HostAddress[]>) | undefined;
  /** Trusted CA certificates in PEM format, instead of the system's. */
  readonly ca?: string | undefined;
  readonly sources?: SourceAddresses;
  /** For the API of an instance. */
  readonly token?: string | undefined;
}

export interface HttpReply {
  readonly status: number;
  readonly body: Uint8Array;
}

/**
 * Sends a GET request to a tracker over HTTP or HTTPS. Returns the reply whatever its status.
 * @throws {TrackerError} UNREACHABLE, NO_ANSWER, MALFORMED_REPLY, STOPPED
 */
export async function httpGet(url: string, options: HttpGetOptions): Promise<HttpReply> {
  const { scope, timeoutMs = HTTP_TIMEOUT_MS, maxBytes, ca, at, agent, follow, token, sources } = options;
  const first = new URL(url);
  // It changes with each redirect.
  let { host } = first;
  const get = async (signal: AbortSignal) => {
    const guard = async ({ url, redirectedBy }: HttpTarget) => {
      host = url.host;
      const addresses = redirectedBy === undefined ? at && [at] : await follow?.(url, redirectedBy, signal);
      return addresses && { addresses, ...(agent && redirectedBy === undefined && { agent }) };
    };
    const credentials = token === undefined ? undefined : { authorization: `Bearer ${token}` };
    const secureContext = ca === undefined ? undefined : clientTls({ ca });
    const request = { signal, headers: HEADERS, credentials, maxRedirects: MAX_REDIRECTS, guard, secureContext };
    const { status, response } = await httpRequest({ url: first }, { ...request, sources });
    const body = await readBody(response, maxBytes);
    const encoding = response.headers['content-encoding'] ?? 'identity';
    return { status, body: encoding === 'identity' ? body : await decompress(body, maxBytes) };
  };
  try {
    return await withTimeLimits(scope, { timeoutMs, signal: options.signal }, get);
  } catch (cause) {
    for (const signal of [options.signal, scope.signal]) if (signal.aborted) throw stopped(signal);
    if (!(cause instanceof HttpError)) throw cause;
    throw new TrackerError(CODES[cause.code], `the tracker at ${host} ${cause.message}`, { cause });
  }
}

const HEADERS = { 'accept-encoding': 'gzip' };

const CODES: Readonly<Record<HttpErrorCode, TrackerErrorCode>> = {
  UNREACHABLE: 'UNREACHABLE',
  UNTRUSTED: 'UNREACHABLE',
  DROPPED: 'UNREACHABLE',
  MALFORMED: 'UNREACHABLE',
  INCOMPLETE: 'UNREACHABLE',
  TIMED_OUT: 'NO_ANSWER',
  NO_REPLY: 'MALFORMED_REPLY',
  BAD_REDIRECT: 'MALFORMED_REPLY',
  TOO_LARGE: 'MALFORMED_REPLY',
  BAD_ENCODING: 'MALFORMED_REPLY',
};
