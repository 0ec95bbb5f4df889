// The only HTTP client. docs/DEPENDENCIES.md says why it is built on neither `fetch` nor `undici`.

import type { LookupAddress } from 'node:dns';
import type * as Http from 'node:http';
import type { Agent, IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders, RequestOptions } from 'node:http';
import { isIP, type Socket, type TcpSocketConnectOpts } from 'node:net';
import { pipeline, type Readable } from 'node:stream';
import type { SecureContext } from 'node:tls';
import { CodedError, codeOf } from '../../runtime/coded-error.ts';
import { withoutBrackets } from '../address.ts';
import { clientTls } from '../client-tls.ts';
import { type Connection, connectFrom, type SourceAddresses } from '../source-addresses.ts';
import type { Cookies } from './cookies.ts';
import { DowngradeError, failureOf, HttpError } from './http-error.ts';

const USER_AGENT = 'Swarmkeeper';
/** Time for connecting to one address of a route before the next is tried. */
const ATTEMPT_MS = 2_000;
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);
/** A public address that is reserved for documentation (RFC 5737). It is only compared, never contacted. */
export const ANYWHERE = '192.0.2.0';

export interface HttpTarget {
  readonly url: URL;
  /** The address of the server that has named the URL in a redirect. */
  readonly redirectedBy?: string | undefined;
}

/** How to reach a server. */
export interface Route {
  /** The connection goes to one of these, and the host is not looked up again. Empty if the agent has a proxy. */
  readonly addresses: readonly LookupAddress[];
  /** Without one, the connection closes after the reply. */
  readonly agent?: Agent;
  /** For a proxy that forwards the request: the whole URL, and its own headers. */
  readonly forwarding?: { readonly path: string; readonly headers: OutgoingHttpHeaders };
}

/** A body that is read while it is sent. It cannot follow a redirect. */
export interface StreamedBody {
  readonly stream: Readable;
  readonly length: number;
}

export interface HttpRequest {
  /** Also ends the body of the reply. */
  readonly signal: AbortSignal;
  /** Default: GET. */
  readonly method?: string | undefined;
  readonly headers?: OutgoingHttpHeaders;
  /** Further headers for the first server. No request gets them once a redirect has left its origin. */
  readonly credentials?: OutgoingHttpHeaders | undefined;
  readonly body?: Uint8Array | StreamedBody | undefined;
  /** By default, a redirect is returned like any reply. The next server gets the same method, headers and body. */
  readonly maxRedirects?: number;
  /** Follows redirects from HTTPS to HTTP. Only for data that is verified by its hash. */
  readonly mayDowngrade?: boolean | undefined;
  /**
   * Is asked before the request and before each redirect. It returns the addresses that it has checked, or refuses
   * with a `CodedError`. Without a route, the system looks up the host.
   */
  readonly guard?: (target: HttpTarget) => Promise<Route | undefined>;
  /** From `keepAliveAgent`, for a server that needs no guard. Without one, the connection closes after the reply. */
  readonly agent?: Agent;
  /** For a direct connection. A route through a proxy has its own. */
  readonly sources?: SourceAddresses;
  /** Longest time without traffic in either direction, on the real clock. */
  readonly silenceMs?: number | undefined;
  /** From `clientTls`. By default, the system's authorities are trusted. */
  readonly secureContext?: SecureContext | undefined;
  /** The certificate must be for the host of the URL. By default, Node takes the name from a `host` header if there is one. */
  readonly verifiesUrlHost?: boolean;
  /** Is asked for each request, and told of each reply. */
  readonly cookies?: Cookies | undefined;
  /** Options of Node's parser. */
  readonly parsing?: Pick<RequestOptions, 'insecureHTTPParser' | 'maxHeaderSize'>;
  /** Is called with the connection of each request, before the reply. It may still be connecting. */
  readonly onSocket?: (socket: Socket) => void;
}

export interface HttpReply {
  readonly status: number;
  /** The caller must read or destroy it. */
  readonly response: IncomingMessage;
  /** Where the redirects led. */
  readonly target: HttpTarget;
  /** The IP address of the server that has replied; undefined if only a proxy knows it. */
  readonly address: string | undefined;
  /** The headers of these redirects, in order. */
  readonly redirects: readonly IncomingHttpHeaders[];
}

/**
 * Sends a request over HTTP or HTTPS, and returns the reply as soon as its head has arrived, whatever its status.
 * @throws {HttpError} UNREACHABLE, UNTRUSTED, DROPPED, MALFORMED, NO_REPLY, TIMED_OUT, BAD_REDIRECT; the refusal of the guard; the
 *   signal's reason
 */
export async function httpRequest(first: HttpTarget, request: HttpRequest): Promise<HttpReply> {
  const { maxRedirects, cookies } = request;
  const redirects: IncomingHttpHeaders[] = [];
  let { credentials } = request;
  let target = first;
  for (;;) {
    if (target.url.origin !== first.url.origin) credentials = undefined;
    const headers = { ...request.headers, ...credentials };
    const cookie = await cookies?.headerFor(target.url, headers.cookie?.toString());
    if (cookie) headers.cookie = cookie;
    const { response, address } = await sendGuarded(target, { ...request, headers });
    await cookies?.store(target.url, response.headers['set-cookie']);
    const status = response.statusCode ?? 0;
    const { location } = response.headers;
    if (!maxRedirects || !REDIRECTS.has(status) || location === undefined)
      return { status, response, target, address, redirects };
    // Without an address, the next host is checked as if the internet had named it.
    const redirectedBy = address ?? ANYWHERE;
    // Reading a body that has arrived keeps the connection. Any other may be endless.
    if (response.complete) response.resume();
    else response.destroy();
    if (redirects.length === maxRedirects)
      throw new HttpError('BAD_REDIRECT', `redirects more than ${maxRedirects} times`);
    redirects.push(response.headers);
    target = { url: redirected(target.url, location, request), redirectedBy };
  }
}

/** Importing these modules takes 20 ms, because that also loads `fetch`. Most runs need neither. */
export function httpModule({ protocol }: URL): Pick<typeof Http, 'Agent' | 'request'> {
  return process.getBuiltinModule(protocol === 'https:' ? 'node:https' : 'node:http');
}

/** Returns an agent that keeps its connections to a server open. Its `timeout` closes idle ones. */
export function keepAliveAgent(url: URL, limits: Pick<Http.AgentOptions, 'timeout' | 'maxSockets'> = {}): Agent {
  return new (httpModule(url).Agent)({ keepAlive: true, ...limits });
}

/** Returns the IP address that a URL names without a look-up. */
export function literalAddressOf({ hostname }: URL): string | undefined {
  if (/(?:^|\.)localhost\.?$/.test(hostname)) return '127.0.0.1';
  const host = withoutBrackets(hostname);
  return isIP(host) === 0 ? undefined : host;
}

interface Answer {
  readonly response: IncomingMessage;
  /** Of the server, if known. */
  readonly address: string | undefined;
}

async function sendGuarded(target: HttpTarget, request: HttpRequest): Promise<Answer> {
  let hasProxy = false;
  try {
    const route = await request.guard?.(target);
    hasProxy = route?.addresses.length === 0;
    const response = await sendFromSource(target.url, route, request, hasProxy);
    return { response, address: hasProxy ? literalAddressOf(target.url) : response.socket.remoteAddress };
  } catch (cause) {
    request.signal.throwIfAborted();
    if (cause instanceof CodedError) throw cause;
    const { code, message } = failureOf(cause as Error, hasProxy);
    throw new HttpError(code, message, { cause, redirectHost: target.redirectedBy && target.url.host });
  }
}

function sendFromSource(url: URL, route: Route | undefined, request: HttpRequest, hasProxy: boolean) {
  if (hasProxy || !request.sources) return send(url, route, request);
  const sendTo = ({ host, localAddress }: Connection) =>
    send(url, { ...route, addresses: [{ address: host, family: isIP(host) }] }, request, localAddress);
  return connectFrom(request.sources, withoutBrackets(url.hostname), sendTo, {
    addresses: route?.addresses,
    signal: request.signal,
  });
}

function send(
  url: URL,
  route: Route | undefined,
  request: HttpRequest,
  localAddress?: string,
): Promise<IncomingMessage> {
  const { signal, method = 'GET', body, silenceMs, secureContext, parsing, onSocket } = request;
  const headers = { ...request.headers, ...route?.forwarding?.headers };
  const options: RequestOptions = {
    method,
    // Node adds no length to a DELETE.
    headers: { 'user-agent': USER_AGENT, ...headers, ...(body && { 'content-length': body.length }) },
    agent: route?.agent ?? request.agent ?? false,
    ...parsing,
    ...(localAddress && { localAddress }),
    ...(route?.forwarding && { path: route.forwarding.path }),
    ...(route?.addresses.length && connectingTo(route)),
    ...(url.protocol === 'https:' && { secureContext: secureContext ?? clientTls() }),
    ...(request.verifiesUrlHost && { servername: serverNameOf(url) }),
  };
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    let isAnswered = false;
    const asked = httpModule(url).request(url, options, (response) => {
      isAnswered = true;
      // The caller sees errors when it reads the body, which may be later.
      response.on('error', () => {});
      resolve(response);
    });
    // The option `signal` would stay attached to the connection when another request uses it.
    const abort = () => asked.destroy(signal.reason);
    signal.addEventListener('abort', abort);
    if (onSocket) asked.on('socket', onSocket);
    if (silenceMs) {
      const giveUp = () => asked.destroy(new HttpError('TIMED_OUT', `sent nothing for ${silenceMs / 1_000} seconds`));
      asked.setTimeout(silenceMs, giveUp);
    }
    asked.on('error', (error) => {
      // The server may have closed an idle connection just as we used it, or have left bytes of its last reply there.
      const isStale = asked.reusedSocket && /^(?:ECONNRESET|HPE_)/.test(codeOf(error) ?? '') && !isAnswered;
      // Any other request may have had its effect already.
      if (isStale && method === 'GET') resolve(send(url, route, request, localAddress));
      else reject(error);
    });
    asked.on('close', () => {
      signal.removeEventListener('abort', abort);
      // If the server switches to another protocol, Node closes the connection and reports nothing else.
      if (!isAnswered) reject(new HttpError('NO_REPLY', 'closed the connection without a reply'));
    });
    if (body && 'stream' in body) {
      // The request would only report that it was aborted.
      body.stream.once('error', reject);
      pipeline(body.stream, asked, () => {});
    } else asked.end(body);
  });
}

/** An IP address is never sent as a name (RFC 6066 §3). With an empty one, Node verifies the address. */
function serverNameOf({ hostname }: URL): string {
  return isIP(withoutBrackets(hostname)) === 0 ? hostname : '';
}

function connectingTo({ addresses }: Route): Pick<TcpSocketConnectOpts, 'lookup' | 'autoSelectFamilyAttemptTimeout'> {
  const [first] = addresses;
  return {
    lookup: (_name, { all }, found) => (all ? found(null, [...addresses]) : found(null, first.address, first.family)),
    autoSelectFamilyAttemptTimeout: ATTEMPT_MS,
  };
}

function redirected(from: URL, location: string, { mayDowngrade }: HttpRequest): URL {
  // Node reads headers as Latin-1, and some servers do not escape the UTF-8 of a name.
  const escaped = location.replaceAll(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
  const to = URL.parse(escaped, from.href);
  if (to?.protocol !== 'http:' && to?.protocol !== 'https:') {
    throw new HttpError('BAD_REDIRECT', 'redirects to an address that is not HTTP or HTTPS');
  }
  if (from.protocol !== 'https:' || to.protocol !== 'http:') return to;
  // The query may contain a passkey.
  if (!mayDowngrade) throw new DowngradeError(to);
  to.username = '';
  to.password = '';
  return to;
}
