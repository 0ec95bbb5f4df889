// Requests for a URL that the user typed. The simulation puts its own server in place of `realWeb`.

import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { unescape as decodeLeniently } from 'node:querystring';
import { addressKind, isIpv4LinkLocal, isOwnAddress } from '../../net/address-kind.ts';
import { ConnectionPool } from '../../net/http/connection-pool.ts';
import type { Cookies } from '../../net/http/cookies.ts';
import { type HttpTarget, httpRequest, literalAddressOf, type Route } from '../../net/http/http-client.ts';
import { HttpError, TunnelError } from '../../net/http/http-error.ts';
import { isSocks, proxyFor, routeThrough } from '../../net/http/proxy.ts';
import { MAX_HEAD_BYTES, tidyNextReply } from '../../net/http/tidy-head.ts';
import { checkAddresses } from '../swarm/web/web-client.ts';
import { asWebError, WebError } from '../swarm/web/web-error.ts';
import {
  DIRECT,
  isLocal,
  isUnknownToProxy,
  mayBeProxyFailure,
  mayBypassProxy,
  type Reach,
  type Routes,
  reachOf,
} from './proxy-fallback.ts';
import type { WebAddress } from './typed-url.ts';

export interface WebReply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** The headers of the redirects that led here. */
  readonly redirects: readonly IncomingHttpHeaders[];
  /** Where they led. */
  readonly url?: URL;
  /** True if a proxy may have made it up, because it cannot or will not reach the server. */
  readonly mayBeOfProxy?: boolean;
  /** Ends the message about a failure. */
  readonly advice?: string;
  /** Only for a local address. See `DIRECT`. */
  readonly route?: string;
  /** Throws if the reply breaks off. The reader owns the chunks, and may free them. */
  readonly body: AsyncIterable<Uint8Array>;
}

export interface WebExtras {
  readonly cookies?: Cookies;
  /** Follows a redirect from HTTPS to HTTP, without credentials. */
  readonly mayDowngrade?: boolean | undefined;
  /** Is called once a server or a proxy has accepted a connection. */
  readonly onConnect?: () => void;
  /** The request follows it, and adds to it. */
  readonly routes?: Routes;
  /** Is told when it bypasses a proxy that fails. */
  readonly onNote?: (message: string) => void;
}

/**
 * Sends a GET, follows redirects, and resolves with the head of the reply, whatever its status.
 * @param headers for all servers. Those of the address go only to its own origin
 * @param signal ends the request and the body. The caller always aborts it in the end
 * @throws {WebError} or the signal's reason
 */
export type Web = (
  address: WebAddress,
  headers: Record<string, string>,
  signal: AbortSignal,
  extras?: WebExtras,
) => Promise<WebReply>;

type Variables = Parameters<typeof proxyFor>[1];

/** As many as curl follows. */
const MAX_REDIRECTS = 50;
/** An idle connection counts against the limit of some servers. */
const IDLE_MS = 1_000;
const PARSING = { insecureHTTPParser: true, maxHeaderSize: MAX_HEAD_BYTES };

export function realWeb(variables: Variables = process.env): Web {
  const connections = new ConnectionPool({ idleMs: IDLE_MS });
  return async (address, headers, signal, extras = {}) => {
    const url = new URL(address.url);
    const request = { ...extras, headers, signal, connections };
    const proxyOf = (to: URL) => proxyFor(to, variables);
    if (!isLocal(url)) return await ask(address, request, proxyOf);
    if (!hasProxy(url, variables)) return { ...(await ask(address, request, proxyOf)), route: DIRECT };
    return await askOnOneRoute(address, request, proxyOf);
  };
}

type ProxyOf = (url: URL) => URL | undefined;

interface Request extends WebExtras {
  readonly headers: Record<string, string>;
  readonly signal: AbortSignal;
  readonly connections: ConnectionPool;
}

interface Attempt extends Readonly<Trace> {
  /** It is settled. */
  readonly reply: Promise<WebReply>;
}

/** For a local address that has a proxy. `proxy-fallback.ts` has the rules. */
async function askOnOneRoute(address: WebAddress, request: Request, proxyOf: ProxyOf): Promise<WebReply> {
  const { routes = new Map(), onNote, signal } = request;
  const { origin, host, hostname } = new URL(address.url);
  const bypassing: ProxyOf = (to) => (to.host === host ? undefined : proxyOf(to));
  const mayBypass = mayBypassProxy(address);
  if (mayBypass && routes.get(origin) === DIRECT) return await (await attempt(address, request, bypassing)).reply;

  const mayLeave = ({ reach }: Attempt) => mayBypass && !routes.has(origin) && reach !== 'server';
  let usual = await attempt(address, request, proxyOf);
  // A proxy repeats its refusal, but a server may have failed only once.
  if (usual.reach === 'unknown' && mayLeave(usual)) usual = await attempt(address, request, proxyOf);
  if (!mayLeave(usual)) {
    if (usual.proxy && usual.reach !== 'proxy') routes.set(origin, usual.proxy.host);
    if (usual.reach === 'server') return await usual.reply;
    const advice = `; to ask it directly, add ${hostname} to no_proxy`;
    try {
      return { ...(await usual.reply), advice };
    } catch (error) {
      if (error instanceof WebError && error.code === 'UNREACHABLE') error.message += advice;
      throw error;
    }
  }

  signal.throwIfAborted();
  const direct = await attempt(address, request, bypassing);
  if (direct.reach === 'server') {
    routes.set(origin, DIRECT);
    onNote?.(`the proxy did not reach ${host}, so it was asked directly`);
  }
  return await direct.reply.catch((error) => (error.code === 'UNREACHABLE' ? usual.reply : Promise.reject(error)));
}

async function attempt(address: WebAddress, request: Request, proxyOf: ProxyOf): Promise<Attempt> {
  const trace: Trace = { reach: 'proxy', proxy: undefined };
  const reply = ask(address, request, proxyOf, trace).then((head) => ({ ...head, route: trace.proxy?.host ?? DIRECT }));
  await Promise.allSettled([reply]);
  return { ...trace, reply };
}

/** What `ask` learns about the first server, also if it throws. */
interface Trace {
  /** Once it is `server`, it stays so. */
  reach: Reach;
  proxy: URL | undefined;
}

async function ask(
  address: WebAddress,
  { headers, signal, connections, cookies, mayDowngrade, onConnect = () => {} }: Request,
  proxyOf: ProxyOf,
  trace: Trace = { reach: 'proxy', proxy: undefined },
): Promise<WebReply> {
  const { url, credentials } = withoutLogin(address);
  const reached = (reach: Reach) => {
    if (trace.reach !== 'server') trace.reach = reach;
  };
  const onSocket = (socket: Socket) => {
    // The socket of a tunnel appears only after the proxy has connected to the server.
    if (trace.proxy) reached(isForwarded(url, trace.proxy) ? 'unknown' : 'server');
    tidyNextReply(socket);
    if (socket.connecting) socket.once('connect', onConnect);
    else onConnect();
  };
  const guard = async (target: HttpTarget): Promise<Route> => {
    if (target.redirectedBy !== undefined) reached('server');
    const proxy = proxyOf(target.url);
    if (target.redirectedBy === undefined) trace.proxy = proxy;
    const route = await (proxy ? routeThrough(proxy, target.url, signal) : connections.routeTo(target.url, signal));
    const literal = literalAddressOf(target.url);
    const addresses = proxy && literal ? [{ address: literal, family: 0 }] : route.addresses;
    if (target.redirectedBy !== undefined) checkAddresses(target, { addresses });
    if (address.isConfined && addresses.some((each) => isOfThisMachine(each.address))) {
      throw new WebError('NOT_ALLOWED', "it is on the peer's own machine, where only the peer's user may get files");
    }
    return route;
  };
  try {
    const rules = { guard, maxRedirects: MAX_REDIRECTS, mayDowngrade, parsing: PARSING };
    const request = { signal, headers, credentials, cookies, onSocket, ...rules };
    const { status, response, redirects, target } = await httpRequest({ url }, request);
    const reply = { status, headers: response.headers, redirects, url: target.url, body: bodyOf(response) };
    const hasOpenProxy = isForwarded(target.url, proxyOf(target.url));
    reached(hasOpenProxy ? reachOf(reply) : 'server');
    if (hasOpenProxy && isUnknownToProxy(reply)) {
      throw new HttpError('UNREACHABLE', `cannot be reached through the proxy (HTTP status ${status})`);
    }
    return { ...reply, mayBeOfProxy: hasOpenProxy && mayBeProxyFailure(reply) };
  } catch (error) {
    if (error instanceof HttpError && error.code === 'BAD_REDIRECT') reached('server');
    if (error instanceof TunnelError && isBusyProxy(error)) {
      // A proxy that asks for patience will serve this address.
      if (!mayBeProxyFailure(error)) reached('server');
      return { status: error.status, headers: error.headers, redirects: [], mayBeOfProxy: true, body: nothing() };
    }
    throw asWebError(error);
  }
}

/** When a reply breaks off, Node's iterator drops the bytes that have arrived and are not read yet. */
async function* bodyOf(response: IncomingMessage): AsyncGenerator<Uint8Array> {
  try {
    yield* response;
  } catch (error) {
    for (let rest = response.read(); rest; rest = response.read()) yield rest;
    throw error;
  }
}

/** As a header, the password of a URL follows the same redirects as other credentials. */
function withoutLogin(address: WebAddress): { url: URL; credentials: WebAddress['headers'] } {
  const url = new URL(address.url);
  if (url.username + url.password === '') return { url, credentials: address.headers };
  const login = Buffer.from(decodeLeniently(`${url.username}:${url.password}`));
  url.username = '';
  url.password = '';
  return { url, credentials: { authorization: `Basic ${login.toString('base64')}`, ...address.headers } };
}

/** Returns whether the proxy reads the request. Within a tunnel, only the server can answer. */
function isForwarded(url: URL, proxy: URL | undefined): boolean {
  return url.protocol === 'http:' && proxy !== undefined && !isSocks(proxy);
}

/** Proxies also answer 502 or 503 for a mistyped address. */
function isBusyProxy({ status, headers }: TunnelError): boolean {
  return status === 429 || status === 504 || (status >= 500 && headers['retry-after'] !== undefined);
}

async function* nothing(): AsyncGenerator<Uint8Array> {}

/** Cloud machines keep their credentials at a link-local address. */
function isOfThisMachine(address: string): boolean {
  return ['loopback', 'none'].includes(addressKind(address)) || isIpv4LinkLocal(address) || isOwnAddress(address);
}

/** An unusable proxy counts too. */
function hasProxy(url: URL, variables: Variables): boolean {
  try {
    return proxyFor(url, variables) !== undefined;
  } catch {
    return true;
  }
}
