import type { IncomingMessage, RequestOptions } from 'node:http';
import { promisify } from 'node:util';
import type { AddressFamily } from '../../../net/address.ts';
import { clientTls } from '../../../net/client-tls.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { stopped, TrackerError } from './tracker-error.ts';

export const HTTP_TIMEOUT_MS = 30_000;
export const MAX_REDIRECTS = 5;

export interface GetOptions {
  readonly scope?: Scope | undefined;
  readonly signal: AbortSignal;
  /** Longest accepted body, in bytes, both before and after decompression. */
  readonly maxBytes: number;
  /** Time limit for the whole request, including redirects and slow replies. Default: HTTP_TIMEOUT_MS. */
  readonly timeoutMs?: number;
  /** The address of the URL's host, if known. */
  readonly at?: HostAddress | undefined;
  /**
   * Returns the address to which a redirect leads. By default, all redirects are followed.
   * @throws {TrackerError} if the redirect must not be followed
   */
  readonly follow?: ((to: URL, from: HostAddress | undefined, signal: AbortSignal) => Promise<HostAddress>) | undefined;
  /** Trusted CA certificates in PEM format, instead of the system's. */
  readonly ca?: string | undefined;
}

/** The address of a host. */
export interface HostAddress {
  readonly family: AddressFamily;
  readonly address: string;
}

export interface HttpReply {
  readonly status: number;
  readonly body: Uint8Array;
}

/**
 * Sends a GET request over HTTP or HTTPS. Returns the reply whatever its status.
 * @throws {TrackerError} UNREACHABLE, NO_ANSWER, MALFORMED_REPLY, STOPPED
 */
export async function httpGet(url: string, options: GetOptions): Promise<HttpReply> {
  const { timeoutMs = HTTP_TIMEOUT_MS } = options;
  const timeout = AbortSignal.timeout(timeoutMs);
  const signal = AbortSignal.any([options.signal, timeout]);
  let [at, address] = [new URL(url), options.at];
  try {
    for (let redirects = 0; ; redirects++) {
      const response = await send(at, address, signal, options.ca);
      const { statusCode: status = 0, headers } = response;
      if (!REDIRECTS.has(status) || headers.location === undefined) {
        return { status, body: await readBody(at, response, options.maxBytes) };
      }
      response.destroy();
      if (redirects === MAX_REDIRECTS) throw malformed(at, `redirects more than ${MAX_REDIRECTS} times`);
      at = redirected(at, headers.location);
      address = await options.follow?.(at, address, signal);
    }
  } catch (error) {
    if (options.signal.aborted) throw stopped(options.signal);
    if (error instanceof TrackerError) throw error;
    if (timeout.aborted) {
      throw new TrackerError(
        'NO_ANSWER',
        `the tracker at ${at.host} did not answer within ${timeoutMs / 1_000} seconds`,
      );
    }
    const { code, message } = error as NodeJS.ErrnoException;
    throw new TrackerError('UNREACHABLE', `the tracker at ${at.host} cannot be asked: ${code ?? message}`, {
      cause: error,
    });
  }
}

/** @param at the address to connect to, instead of looking up the host */
function send(url: URL, at: HostAddress | undefined, signal: AbortSignal, ca?: string): Promise<IncomingMessage> {
  // Importing node:http takes 20 ms because it also loads fetch; this does not. Load TLS only if it is needed.
  const { request } = process.getBuiltinModule(url.protocol === 'https:' ? 'node:https' : 'node:http');
  const tls = url.protocol === 'https:' && { secureContext: clientTls({ ca }) };
  const headers = { 'user-agent': USER_AGENT, 'accept-encoding': 'gzip', connection: 'close' };
  const way: RequestOptions | undefined = at && {
    family: at.family,
    lookup: (_name, { all }, found) => (all ? found(null, [at]) : found(null, at.address, at.family)),
  };
  return new Promise((resolve, reject) => {
    // Do not use `fetch`: it refuses some port numbers and sends more headers than some trackers accept.
    const asked = request(url, { headers, agent: false, signal, ...way, ...tls }, resolve);
    asked.on('error', reject);
    // If the server switches to another protocol, Node closes the connection and reports nothing else.
    asked.on('close', () => reject(malformed(url, 'closed the connection without a reply')));
    asked.end();
  });
}

function redirected(from: URL, location: string): URL {
  const to = URL.parse(location, from.href);
  if (to === null || (to.protocol !== 'http:' && to.protocol !== 'https:')) {
    throw malformed(from, 'redirects to an address that is not HTTP or HTTPS');
  }
  // Never repeat an encrypted request unencrypted, because the query may contain a passkey.
  if (from.protocol === 'https:' && to.protocol === 'http:') throw malformed(from, 'redirects from https to http');
  return to;
}

async function readBody(url: URL, response: IncomingMessage, maxBytes: number): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of response) {
    length += chunk.length;
    if (length > maxBytes) throw malformed(url, `sends more than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  const [body, encoding] = [Buffer.concat(chunks), response.headers['content-encoding']];
  if (encoding === undefined || encoding === 'identity') return body;
  try {
    return await promisify(process.getBuiltinModule('node:zlib').unzip)(body, { maxOutputLength: maxBytes });
  } catch (cause) {
    throw new TrackerError('MALFORMED_REPLY', `the tracker's reply cannot be decompressed as ${encoding}`, {
      cause,
    });
  }
}

function malformed(url: URL, what: string): TrackerError {
  return new TrackerError('MALFORMED_REPLY', `the tracker at ${url.host} ${what}`);
}

const USER_AGENT = 'Swarmkeeper';
const REDIRECTS = new Set([301, 302, 303, 307, 308]);
