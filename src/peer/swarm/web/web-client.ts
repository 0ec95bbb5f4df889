import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import type { Agent, IncomingMessage, RequestOptions } from 'node:http';
import { isIP } from 'node:net';
import { clientTls } from '../../../net/client-tls.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import { refusalToFetch } from '../../base/named-by-strangers.ts';
import { WebError } from './web-error.ts';

export const MAX_REDIRECTS = 10;
/** Servers whose addresses and connections one client keeps. */
const MAX_ORIGINS = 16;
/** Time for connecting to one address of a host before the next is tried. */
const ATTEMPT_MS = 2_000;
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

/** A URL, and who named it. That decides where it may lead. */
export interface WebTarget {
  readonly url: URL;
  readonly namedBy: 'user' | 'torrent' | { readonly redirectFrom: string };
}

export interface WebRequest {
  readonly signal: AbortSignal;
  /** The value of the `Range` header. */
  readonly range?: string;
  /** The value of the `Accept` header. */
  readonly accept?: string;
  /** Follows redirects from HTTPS to HTTP. Only for data that is verified by its hash. */
  readonly mayDowngrade?: boolean;
}

export interface WebReply {
  /** The caller must read or destroy it. */
  readonly response: IncomingMessage;
  /** Where the redirects led. */
  readonly target: WebTarget;
}

/** The connections to a server only ever go to the addresses that were looked up with them, so checking those is enough. */
interface Origin {
  readonly addresses: readonly LookupAddress[];
  readonly agent: Agent;
}

/** Sends GET requests over connections that stay open, and follows redirects under the rules for addresses from strangers. */
export class WebClient {
  /** The oldest first. */
  readonly #origins = new Map<string, Origin>();

  /**
   * Returns the first reply that is no redirect, whatever its status. Has no time limit of its own.
   * @throws {WebError} or the signal's reason
   */
  async get(first: WebTarget, request: WebRequest): Promise<WebReply> {
    let target = first;
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      const response = await this.#getOnce(target, request);
      const { location } = response.headers;
      if (!REDIRECTS.has(response.statusCode ?? 0) || location === undefined) return { response, target };
      // Without an address, the next host is checked as if the internet had named it.
      const redirectFrom = response.socket.remoteAddress ?? ANYWHERE;
      // Reading a body that has arrived keeps the connection. Any other may be endless.
      if (response.complete) response.resume();
      else response.destroy();
      target = { url: redirected(target.url, location, request), namedBy: { redirectFrom } };
    }
    throw new WebError('NO_FILE', `it redirects more than ${MAX_REDIRECTS} times`);
  }

  /** Closes all connections. Abort the signals of running requests first. */
  close(): void {
    for (const { agent } of this.#origins.values()) agent.destroy();
    this.#origins.clear();
  }

  async #getOnce(target: WebTarget, request: WebRequest): Promise<IncomingMessage> {
    const { url, namedBy } = target;
    try {
      const origin = await this.#originOf(url, request.signal);
      checkAddresses(target, origin);
      return await send(url, origin, request);
    } catch (cause) {
      request.signal.throwIfAborted();
      if (cause instanceof WebError) throw cause;
      const { code = (cause as Error).message } = cause as NodeJS.ErrnoException;
      const why = /CERT|UNABLE_TO_VERIFY/.test(code)
        ? `has a certificate that this machine does not trust (${code})`
        : `cannot be reached (${code})`;
      if (typeof namedBy === 'string') throw new WebError('UNREACHABLE', `it ${why}`, { cause });
      throw new WebError('FAILED', `it redirects to ${url.host}, which ${why}`, { cause });
    }
  }

  async #originOf(url: URL, signal: AbortSignal): Promise<Origin> {
    const known = this.#origins.get(url.origin);
    if (known) return known;
    const host = url.hostname.replace(/^\[|\]$/g, '');
    const family = isIP(host);
    const addresses =
      family === 0 ? await untilAborted(lookup(host, { all: true }), signal) : [{ address: host, family }];
    signal.throwIfAborted();
    const origin = this.#origins.get(url.origin) ?? {
      addresses,
      agent: new (moduleFor(url).Agent)({ keepAlive: true }),
    };
    this.#origins.set(url.origin, origin);
    for (const [name, { agent }] of this.#origins) {
      if (this.#origins.size <= MAX_ORIGINS) break;
      agent.destroy();
      this.#origins.delete(name);
    }
    return origin;
  }
}

/** A public address that is reserved for documentation (RFC 5737). It is only compared, never contacted. */
const ANYWHERE = '192.0.2.0';

/** @throws {WebError} unless all addresses of the host are allowed: the connection may go to any of them */
function checkAddresses({ url, namedBy }: WebTarget, { addresses }: Origin): void {
  if (namedBy === 'user') return;
  for (const { address } of addresses) {
    const refusal = refusalToFetch(url, address, namedBy === 'torrent' ? undefined : namedBy.redirectFrom);
    if (refusal === undefined) continue;
    if (namedBy === 'torrent') throw new WebError('NOT_ALLOWED', refusal);
    throw new WebError('NO_FILE', `its redirect to ${url.host} is not followed: ${refusal}`);
  }
}

function send(url: URL, origin: Origin, request: WebRequest): Promise<IncomingMessage> {
  const { signal, range, accept = '*/*' } = request;
  const { agent, addresses } = origin;
  const options: RequestOptions & Record<string, unknown> = {
    agent,
    headers: {
      'user-agent': 'Swarmkeeper',
      accept,
      'accept-encoding': 'identity',
      ...(range !== undefined && { range }),
    },
    lookup: (_name, { all }, found) =>
      all ? found(null, [...addresses]) : found(null, addresses[0].address, addresses[0].family),
    autoSelectFamilyAttemptTimeout: ATTEMPT_MS,
    ...(url.protocol === 'https:' && { secureContext: clientTls() }),
  };
  return new Promise((resolve, reject) => {
    let isAnswered = false;
    const asked = moduleFor(url).request(url, options, (response) => {
      isAnswered = true;
      // The caller sees errors when it reads the body, which may be later.
      response.on('error', () => {});
      resolve(response);
    });
    // The option `signal` would stay attached to the connection when another request uses it.
    const abort = () => asked.destroy(signal.reason);
    signal.addEventListener('abort', abort);
    asked.on('error', (error: NodeJS.ErrnoException) => {
      // The server may have closed an idle connection just as we used it.
      const isStale = asked.reusedSocket && error.code === 'ECONNRESET' && !isAnswered && !signal.aborted;
      if (isStale) resolve(send(url, origin, request));
      else reject(error);
    });
    asked.on('close', () => {
      signal.removeEventListener('abort', abort);
      // If the server switches to another protocol, Node closes the connection and reports nothing else.
      reject(new WebError('FAILED', 'it closed the connection without a reply'));
    });
    if (signal.aborted) abort();
    else asked.end();
  });
}

function redirected(from: URL, location: string, { mayDowngrade }: WebRequest): URL {
  // Node reads headers as Latin-1, and some servers do not escape the UTF-8 of a name.
  const escaped = location.replaceAll(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
  const to = URL.parse(escaped, from.href);
  if (to?.protocol !== 'http:' && to?.protocol !== 'https:') {
    throw new WebError('NO_FILE', 'it redirects to an address that is not HTTP or HTTPS');
  }
  if (from.protocol === 'https:' && to.protocol === 'http:' && !mayDowngrade) {
    throw new WebError('NO_FILE', 'it redirects from HTTPS to HTTP, where others could change the file');
  }
  return to;
}

/** Importing these modules would also load `fetch`, and most runs need neither. */
function moduleFor({ protocol }: URL): Pick<typeof import('node:http'), 'Agent' | 'request'> {
  return process.getBuiltinModule(protocol === 'https:' ? 'node:https' : 'node:http');
}
