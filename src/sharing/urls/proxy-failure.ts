// An HTTP proxy reports its own failures as replies. They end a download like any other failure: without the proxy, the
// same address may belong to another server.

import type { IncomingHttpHeaders } from 'node:http';
import { withoutBrackets } from '../../net/address.ts';

interface Head {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
}

/** A proxy says with these that it will not or cannot reach a server. */
const PROXY_FAILURES: ReadonlySet<number> = new Set([403, 407, 500, 502, 503, 504]);

export function mayBeProxyFailure({ status, headers }: Head): boolean {
  return PROXY_FAILURES.has(status) && headers['retry-after'] === undefined;
}

/** Squid, tinyproxy and RFC 9209 tell a mistyped address from a server that fails. */
export function isUnknownToProxy({ status, headers }: Head): boolean {
  const reasons = `${headers['x-squid-error']} ${headers['proxy-status']}`;
  if (status >= 500 && /DNS_FAIL|CONNECT_FAIL|dns_error|connection_refused/.test(reasons)) return true;
  return status === 500 && /^tinyproxy/.test(`${headers.server}`);
}

export function proxyAdvice({ hostname }: URL): string {
  return `to ask it directly, add ${withoutBrackets(hostname)} to no_proxy`;
}
