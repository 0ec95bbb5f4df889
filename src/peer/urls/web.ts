// Requests for a URL that the user typed. The simulation puts its own server in place of `realWeb`.

import type { IncomingHttpHeaders } from 'node:http';
import { unescape as decodeLeniently } from 'node:querystring';
import { addressKind, isIpv4LinkLocal, isOwnAddress } from '../../net/address-kind.ts';
import { ConnectionPool } from '../../net/http/connection-pool.ts';
import { type HttpTarget, httpRequest, literalAddressOf, type Route } from '../../net/http/http-client.ts';
import { isSocks, proxyFor, routeThrough } from '../../net/http/proxy.ts';
import { checkAddresses, MAX_REDIRECTS } from '../swarm/web/web-client.ts';
import { asWebError, WebError } from '../swarm/web/web-error.ts';
import type { WebAddress } from './typed-url.ts';

export interface WebReply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** The headers of the redirects that led here. */
  readonly redirects: readonly IncomingHttpHeaders[];
  /** True if a proxy may have made it up, because it cannot or will not reach the server. */
  readonly mayBeOfProxy?: boolean;
  /** Throws if the reply breaks off. The reader owns the chunks, and may free them. */
  readonly body: AsyncIterable<Uint8Array>;
}

/**
 * Sends a GET, follows redirects, and resolves with the head of the reply, whatever its status.
 * @param headers for all servers. Those of the address go only to its own origin
 * @param signal ends the request and the body. The caller always aborts it in the end
 * @throws {WebError} or the signal's reason
 */
export type Web = (address: WebAddress, headers: Record<string, string>, signal: AbortSignal) => Promise<WebReply>;

type Variables = Parameters<typeof proxyFor>[1];

/** A proxy says with these that it will not or cannot reach a server. */
const PROXY_FAILURES: ReadonlySet<number> = new Set([403, 407, 500, 502, 503, 504]);

export function realWeb(variables: Variables = process.env): Web {
  return async (address, headers, signal) => {
    const url = new URL(address.url);
    const usual = ask(address, headers, signal, (to) => proxyFor(to, variables));
    if (!isInThisNetwork(url) || !hasProxy(url, variables)) return await usual;
    if (await usual.then(isFromServer, () => false)) return await usual;
    // A site's proxy seldom reaches a link of `share --link`, and `no_proxy` seldom names every machine.
    const direct = ask(address, headers, signal, (to) => (to.host === url.host ? undefined : proxyFor(to, variables)));
    return await direct.catch((error) => (error.code === 'UNREACHABLE' ? usual : Promise.reject(error)));
  };
}

async function ask(
  address: WebAddress,
  headers: Record<string, string>,
  signal: AbortSignal,
  proxyOf: (url: URL) => URL | undefined,
): Promise<WebReply> {
  const { url, credentials } = withoutLogin(address);
  const pool = new ConnectionPool();
  signal.addEventListener('abort', () => queueMicrotask(() => pool.close()));
  const guard = async (target: HttpTarget): Promise<Route> => {
    const proxy = proxyOf(target.url);
    const route = await (proxy ? routeThrough(proxy, target.url, signal) : pool.routeTo(target.url, signal));
    const literal = literalAddressOf(target.url);
    const addresses = proxy && literal ? [{ address: literal, family: 0 }] : route.addresses;
    if (target.redirectedBy !== undefined) checkAddresses(target, { addresses });
    if (address.isConfined && addresses.some((each) => isOfThisMachine(each.address))) {
      throw new WebError('NOT_ALLOWED', "it is on the peer's own machine, where only the peer's user may get files");
    }
    return route;
  };
  try {
    const request = { signal, headers, credentials, guard, maxRedirects: MAX_REDIRECTS };
    const { status, response, redirects, target } = await httpRequest({ url }, request);
    const reply = { status, headers: response.headers, redirects, body: response };
    // Only the server can answer within a tunnel.
    const proxy = proxyOf(target.url);
    const hasOpenProxy = target.url.protocol === 'http:' && proxy !== undefined && !isSocks(proxy);
    return { ...reply, mayBeOfProxy: hasOpenProxy && !isFromServer(reply) };
  } catch (error) {
    throw asWebError(error);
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
