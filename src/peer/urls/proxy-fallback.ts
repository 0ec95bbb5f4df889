// A site's proxy seldom reaches a link of `share --link`, and `no_proxy` seldom names every machine. So a local address
// is asked directly if the proxy fails. But the proxy may lead into another network, where the same address belongs to
// another server. This file decides when a download may leave the proxy.

import type { IncomingHttpHeaders } from 'node:http';
import { addressKind } from '../../net/address-kind.ts';
import { literalAddressOf } from '../../net/http/http-client.ts';
import { isPrivate, type WebAddress } from './typed-url.ts';

/** The route without a proxy. Any other route is the host and port of its proxy. */
export const DIRECT = 'direct';

/** For one download: the route on which each local origin has answered. Later requests stay on it. */
export type Routes = Map<string, string>;

/** How far a request through a proxy has come. `unknown` is a failure that either of the two may have caused. */
export type Reach = 'proxy' | 'unknown' | 'server';

interface Head {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
}

/** A proxy says with these that it will not or cannot reach a server. */
const PROXY_FAILURES: ReadonlySet<number> = new Set([403, 407, 500, 502, 503, 504]);
const NOT_FORWARDED = /DENIED|CANNOT_FORWARD|request_denied|destination_|dns_timeout|connection_timeout/;

/** Returns whether the address may mean another server in another network. */
export function isLocal(url: URL): boolean {
  const address = literalAddressOf(url);
  return address === undefined ? /^[^.]+(?:\.local)?$/.test(url.hostname) : addressKind(address) !== 'public';
}

/** A header, a login or a query is meant for the server behind the proxy, however the proxy fails. */
export function mayBypassProxy(address: WebAddress): boolean {
  return !isPrivate(address) && new URL(address.url).search === '';
}

/** For a reply that an HTTP proxy has sent outside a tunnel. */
export function reachOf(head: Head): Reach {
  const { status, headers } = head;
  if (!mayBeProxyFailure(head)) return 'server';
  const isRefused = status === 407 || NOT_FORWARDED.test(reasonsIn(head)) || (status === 403 && isTinyproxy(head));
  if (isRefused || isUnknownToProxy(head)) return 'proxy';
  // A proxy adds this header to the replies that it forwards (RFC 9110, 7.6.3), but not every proxy does.
  return headers.via === undefined ? 'unknown' : 'server';
}

export function mayBeProxyFailure({ status, headers }: Head): boolean {
  return PROXY_FAILURES.has(status) && headers['retry-after'] === undefined;
}

/** Squid, tinyproxy and RFC 9209 tell a mistyped address from a server that fails. */
export function isUnknownToProxy(head: Head): boolean {
  if (head.status >= 500 && /DNS_FAIL|CONNECT_FAIL|dns_error|connection_refused/.test(reasonsIn(head))) return true;
  return head.status === 500 && isTinyproxy(head);
}

function reasonsIn({ headers }: Head): string {
  return `${headers['x-squid-error']} ${headers['proxy-status']}`;
}

function isTinyproxy({ headers }: Head): boolean {
  return /^tinyproxy/.test(`${headers.server}`);
}
