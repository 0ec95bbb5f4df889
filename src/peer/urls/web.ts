// Requests for a URL that the user typed. The simulation puts its own server in place of `realWeb`.

import type { IncomingHttpHeaders } from 'node:http';
import { addressKind, isIpv4LinkLocal, isOwnAddress } from '../../net/address-kind.ts';
import { ConnectionPool } from '../../net/http/connection-pool.ts';
import { type HttpTarget, httpRequest, literalAddressOf, type Route } from '../../net/http/http-client.ts';
import { proxyFor, routeThrough } from '../../net/http/proxy.ts';
import { checkAddresses, MAX_REDIRECTS } from '../swarm/web/web-client.ts';
import { asWebError, WebError } from '../swarm/web/web-error.ts';
import type { Address } from './typed-url.ts';

export interface WebReply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** The headers of the redirects that led here. */
  readonly redirects: readonly IncomingHttpHeaders[];
  /** Throws if the reply breaks off. The reader owns the chunks, and may free them. */
  readonly body: AsyncIterable<Uint8Array>;
}

/**
 * Sends a GET, follows redirects, and resolves with the head of the reply, whatever its status.
 * @param headers for all servers. Those of the address go only to its own origin
 * @param signal ends the request and the body. The caller always aborts it in the end
 * @throws {WebError} or the signal's reason
 */
export type Web = (address: Address, headers: Record<string, string>, signal: AbortSignal) => Promise<WebReply>;

type Variables = Parameters<typeof proxyFor>[1];

export function realWeb(variables: Variables = process.env): Web {
  return async (address, headers, signal) => {
    const url = new URL(address.url);
    const reply = ask(address, headers, signal, variables);
    if (!isInThisNetwork(url)) return await reply;
    // A site's proxy seldom reaches a link of `share --link`, and `no_proxy` seldom names every machine.
    const [outcome] = await Promise.allSettled([reply]);
    const isRefused = outcome.status === 'rejected' || outcome.value.status >= 400;
    return isRefused && hasProxy(url, variables) ? await ask(address, headers, signal, {}) : await reply;
  };
}

async function ask(
  { url, headers: credentials, isConfined }: Address,
  headers: Record<string, string>,
  signal: AbortSignal,
  variables: Variables,
): Promise<WebReply> {
  const pool = new ConnectionPool();
  signal.addEventListener('abort', () => queueMicrotask(() => pool.close()));
  const guard = async (target: HttpTarget): Promise<Route> => {
    const proxy = proxyFor(target.url, variables);
    const route = proxy ? routeThrough(proxy, target.url) : await pool.routeTo(target.url, signal);
    const literal = literalAddressOf(target.url);
    const addresses = proxy && literal ? [{ address: literal, family: 0 }] : route.addresses;
    if (target.redirectedBy !== undefined) checkAddresses(target, { addresses });
    if (isConfined && addresses.some(({ address }) => isOfThisMachine(address))) {
      throw new WebError('NOT_ALLOWED', "it is on the peer's own machine, where only the peer's user may get files");
    }
    return route;
  };
  try {
    const request = { signal, headers, credentials, guard, maxRedirects: MAX_REDIRECTS };
    const { status, response, redirects } = await httpRequest({ url: new URL(url) }, request);
    return { status, headers: response.headers, redirects, body: response };
  } catch (error) {
    throw asWebError(error);
  }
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
