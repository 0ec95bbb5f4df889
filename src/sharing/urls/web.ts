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
import { NoSourceError, type SourceAddresses } from '../../net/source-addresses.ts';
import { refusalToFetch } from '../../peer/base/named-by-strangers.ts';
import { checkAddresses } from '../../peer/swarm/web/web-client.ts';
import { asWebError, WebError } from '../../peer/swarm/web/web-error.ts';
import { isUnknownToProxy, mayBeProxyFailure, proxyAdvice } from './proxy-failure.ts';
import type { WebAddress } from './typed-url.ts';

export interface WebReply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** The headers of the redirects that led here. */
  readonly redirects: readonly IncomingHttpHeaders[];
  /** Where they led. */
  readonly url?: URL;
  /** See `HttpReply.address`. */
  readonly server?: string | undefined;
  /** What to do, if a proxy may have made the reply up because it cannot or will not reach the server. */
  readonly proxyAdvice?: string | undefined;
  /** Throws if the reply breaks off. The reader owns the chunks, and may free them. */
  readonly body: AsyncIterable<Uint8Array>;
}

export interface WebExtras {
  readonly cookies?: Cookies;
  readonly sources?: SourceAddresses;
  /** The address of the server that has named the URL, if the user has not. It counts like a redirect from there. */
  readonly namedBy?: string | undefined;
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
/** An idle connection counts against the limit of some servers. */
const IDLE_MS = 1_000;
const PARSING = { insecureHTTPParser: true, maxHeaderSize: MAX_HEAD_BYTES };

export function realWeb(variables: Variables = process.env): Web {
  const connections = new ConnectionPool({ idleMs: IDLE_MS });
  return (address, headers, signal, extras) =>
    ask(address, { ...extras, headers, signal, connections, variables: address.proxies ?? variables });
}

interface Request extends WebExtras {
  readonly headers: Record<string, string>;
  readonly signal: AbortSignal;
  readonly connections: ConnectionPool;
  readonly variables: Variables;
}

async function ask(
  address: WebAddress,
  { headers, signal, connections, variables, cookies, sources, namedBy, onConnect = () => {} }: Request,
): Promise<WebReply> {
  const { url, credentials } = withoutLogin(address);
  /** The URL of the latest request, if the variables name a proxy for it. */
  let proxied: URL | undefined;
  const onSocket = (socket: Socket) => {
    tidyNextReply(socket);
    if (socket.connecting) socket.once('connect', onConnect);
    else onConnect();
  };
  const guard = async (target: HttpTarget): Promise<Route> => {
    // An invalid proxy throws, and needs the same advice as one that fails.
    proxied = target.url;
    const proxy = proxyFor(target.url, variables);
    if (!proxy) proxied = undefined;
    const route = await (proxy
      ? routeThrough(proxy, target.url, signal, sources)
      : connections.routeTo(target.url, signal));
    const literal = literalAddressOf(target.url);
    const addresses = proxy && literal ? [{ address: literal, family: 0 }] : route.addresses;
    if (target.redirectedBy !== undefined) checkAddresses(target, { addresses });
    else if (namedBy !== undefined && addresses.some((each) => refusalToFetch(target.url, each.address, namedBy))) {
      throw new WebError('NOT_ALLOWED', 'it is on this machine or in a private network, where the feed may not lead');
    }
    if (address.isConfined && addresses.some((each) => isOfThisMachine(each.address))) {
      throw new WebError('NOT_ALLOWED', "it is on the peer's own machine, where only the peer's user may get files");
    }
    return route;
  };
  try {
    const rules = { guard, maxRedirects: MAX_REDIRECTS, parsing: PARSING, sources };
    const request = { signal, headers, credentials, cookies, onSocket, ...rules };
    const { status, response, redirects, target, address: server } = await httpRequest({ url }, request);
    const reply = { status, headers: response.headers, redirects, url: target.url, server, body: bodyOf(response) };
    if (!isForwarded(target.url, proxyFor(target.url, variables))) return reply;
    if (isUnknownToProxy(reply)) {
      throw new HttpError('UNREACHABLE', `cannot be reached through the proxy (HTTP status ${status})`);
    }
    return mayBeProxyFailure(reply) ? { ...reply, proxyAdvice: proxyAdvice(target.url) } : reply;
  } catch (error) {
    if (!proxied || !(error instanceof HttpError) || error.cause instanceof NoSourceError) throw asWebError(error);
    if (error instanceof TunnelError && isBusyProxy(error)) {
      const { status, headers } = error;
      return { status, headers, redirects: [], proxyAdvice: proxyAdvice(proxied), body: nothing() };
    }
    if (error.code === 'UNREACHABLE' || error.code === 'DROPPED') error.message += `; ${proxyAdvice(proxied)}`;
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
