// Requests for a URL that the user typed. The simulation puts its own server in place of `realWeb`.

import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { unescape as decodeLeniently } from 'node:querystring';
import { addressKind, isIpv4LinkLocal, isOwnAddress } from '../../net/address-kind.ts';
import type { Cookies } from '../../net/http/cookies.ts';
import { type HttpTarget, httpRequest, literalAddressOf, type Route } from '../../net/http/http-client.ts';
import { HttpError, TunnelError } from '../../net/http/http-error.ts';
import { isSocks, proxyFor, routeThrough } from '../../net/http/proxy.ts';
import { RecentConnections } from '../../net/http/recent-connections.ts';
import { MAX_HEAD_BYTES, tidyNextReply } from '../../net/http/tidy-head.ts';
import { checkAddresses } from '../swarm/web/web-client.ts';
import { asWebError, WebError } from '../swarm/web/web-error.ts';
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
  /** Throws if the reply breaks off. The reader owns the chunks, and may free them. */
  readonly body: AsyncIterable<Uint8Array>;
}

export interface WebExtras {
  readonly cookies?: Cookies;
  /** Follows a redirect from HTTPS to HTTP, without credentials. */
  readonly mayDowngrade?: boolean | undefined;
  /** Is called once a server or a proxy has accepted a connection. */
  readonly onConnect?: () => void;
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
const PARSING = { insecureHTTPParser: true, maxHeaderSize: MAX_HEAD_BYTES };
/** A proxy says with these that it will not or cannot reach a server. */
const PROXY_FAILURES: ReadonlySet<number> = new Set([403, 407, 500, 502, 503, 504]);

export function realWeb(variables: Variables = process.env): Web {
  const connections = new RecentConnections();
  return async (address, headers, signal, extras = {}) => {
    const url = new URL(address.url);
    const request = { ...extras, headers, signal, connections };
    const usual = ask(address, request, (to) => proxyFor(to, variables));
    if (!isInThisNetwork(url) || !hasProxy(url, variables)) return await usual;
    if (await usual.then(isFromServer, () => false)) return await usual;
    // A site's proxy seldom reaches a link of `share --link`, and `no_proxy` seldom names every machine.
    const direct = ask(address, request, (to) => (to.host === url.host ? undefined : proxyFor(to, variables)));
    return await direct.catch((error) => (error.code === 'UNREACHABLE' ? usual : Promise.reject(error)));
  };
}

interface Request extends WebExtras {
  readonly headers: Record<string, string>;
  readonly signal: AbortSignal;
  readonly connections: RecentConnections;
}

async function ask(
  address: WebAddress,
  { headers, signal, connections, cookies, mayDowngrade, onConnect = () => {} }: Request,
  proxyOf: (url: URL) => URL | undefined,
): Promise<WebReply> {
  const { url, credentials } = withoutLogin(address);
  const onSocket = (socket: Socket) => {
    tidyNextReply(socket);
    if (socket.connecting) socket.once('connect', onConnect);
    else onConnect();
  };
  const guard = async (target: HttpTarget): Promise<Route> => {
    const proxy = proxyOf(target.url);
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
    // Only the server can answer within a tunnel.
    const proxy = proxyOf(target.url);
    const hasOpenProxy = target.url.protocol === 'http:' && proxy !== undefined && !isSocks(proxy);
    if (hasOpenProxy && isUnknownToProxy(reply)) {
      throw new HttpError('UNREACHABLE', `cannot be reached through the proxy (HTTP status ${status})`);
    }
    return { ...reply, mayBeOfProxy: hasOpenProxy && !isFromServer(reply) };
  } catch (error) {
    if (error instanceof TunnelError && isBusyProxy(error)) {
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

function isFromServer({ status, headers }: WebReply): boolean {
  return !PROXY_FAILURES.has(status) || headers['retry-after'] !== undefined;
}

/** Proxies also answer 502 or 503 for a mistyped address. */
function isBusyProxy({ status, headers }: TunnelError): boolean {
  return status === 429 || status === 504 || (status >= 500 && headers['retry-after'] !== undefined);
}

async function* nothing(): AsyncGenerator<Uint8Array> {}

/** Squid, tinyproxy and RFC 9209 tell a mistyped address from a server that fails. */
function isUnknownToProxy({ status, headers }: WebReply): boolean {
  const reasons = `${headers['x-squid-error']} ${headers['proxy-status']}`;
  if (status >= 500 && /DNS_FAIL|CONNECT_FAIL|dns_error|connection_refused/.test(reasons)) return true;
  return status === 500 && /^tinyproxy/.test(`${headers.server}`);
}

/** Cloud machines keep their credentials at a link-local address. */
function isOfThisMachine(address: string): boolean {
  return ['loopback', 'none'].includes(addressKind(address)) || isIpv4LinkLocal(address) || isOwnAddress(address);
}

function isInThisNetwork(url: URL): boolean {
  const address = literalAddressOf(url);
  return address === undefined ? /^[^.]+(?:\.local)?$/.test(url.hostname) : addressKind(address) !== 'public';
}

/** An unusable proxy counts too. */
function hasProxy(url: URL, variables: Variables): boolean {
  try {
    return proxyFor(url, variables) !== undefined;
  } catch {
    return true;
  }
}
