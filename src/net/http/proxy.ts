// The usual proxy variables, read as curl reads them. Node's own reading does not tell whether a request uses a proxy,
// and knows neither `all_proxy` nor networks in `no_proxy`.

import { parseIp, withoutBrackets } from '../address.ts';
import { type Network, NetworkSet, parseNetwork } from '../cidr.ts';
import type { SourceAddresses } from '../source-addresses.ts';
import type { Route } from './http-client.ts';
import { HttpError } from './http-error.ts';

type Variables = Readonly<Record<string, string | undefined>>;

const PROXY_VARIABLES = ['http_proxy', 'https_proxy', 'all_proxy', 'no_proxy'] as const;

export type ProxyVariables = Readonly<Partial<Record<(typeof PROXY_VARIABLES)[number], string>>>;

const HTTP_PROTOCOLS: ReadonlySet<string> = new Set(['http:', 'https:']);
const SOCKS_PROTOCOLS: ReadonlySet<string> = new Set(['socks:', 'socks4:', 'socks4a:', 'socks5:', 'socks5h:']);
/** The login is all before the last `@`. A URL parser would end it earlier, as at the backslash of `DOMAIN\user`. */
const PROXY = /^([a-z][a-z\d+.-]*:\/\/)?(.*@)?(.*)$/is;

/** Returns the proxy for a URL; undefined if it needs none. @throws {HttpError} UNREACHABLE */
export function proxyFor(url: URL, variables: Variables): URL | undefined {
  const names = [`${url.protocol.slice(0, -1)}_proxy`, 'all_proxy'].flatMap((name) => [name, name.toUpperCase()]);
  const name = names.find((each) => variables[each]?.trim());
  const exceptions = (variables.no_proxy || variables.NO_PROXY || '').toLowerCase().split(/[\s,]+/);
  if (name === undefined || exceptions.some((each) => isExcepted(url, each))) return undefined;
  const proxy = parseProxy(variables[name]!.trim());
  if (proxy?.hostname && (HTTP_PROTOCOLS.has(proxy.protocol) || isSocks(proxy))) return proxy;
  // The value may contain a password.
  throw new HttpError('UNREACHABLE', `cannot be reached, because $${name} is not the URL of an HTTP or SOCKS proxy`);
}

/** Returns the proxy variables for another process, by their names in lower case; undefined if none is set. */
export function proxyVariablesOf(variables: Variables): ProxyVariables | undefined {
  const entries = PROXY_VARIABLES.flatMap((name) => {
    const value = variables[name]?.trim() || variables[name.toUpperCase()]?.trim();
    return value ? [[name, value]] : [];
  });
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

/** Returns the value of a proxy variable without its user name and password. */
export function withoutProxyLogin(value: string): string {
  const [, scheme = '', , rest] = PROXY.exec(value)!;
  return scheme + rest;
}

/** Such a proxy only passes bytes on, so every reply is the server's. */
export function isSocks(proxy: URL): boolean {
  return SOCKS_PROTOCOLS.has(proxy.protocol);
}

/** The connection closes after the reply, or with the signal. */
export async function routeThrough(
  proxy: URL,
  url: URL,
  signal: AbortSignal,
  sources?: SourceAddresses,
): Promise<Route> {
  if (isSocks(proxy)) return (await import('./socks-proxy.ts')).socksRoute(proxy, url, signal, sources);
  return (await import('./http-proxy.ts')).httpProxyRoute(proxy, url, signal, sources);
}

function parseProxy(text: string): URL | null {
  const [, scheme = 'http://', login = '', rest] = PROXY.exec(text)!;
  return URL.parse(scheme + login.replaceAll(/[\\/?#]/g, encodeURIComponent) + rest);
}

/** @param entry `*`, a domain, an address or a network; a domain or an IPv4 address may have a port */
function isExcepted(url: URL, entry: string): boolean {
  const host = withoutBrackets(url.hostname).replace(/\.$/, '');
  const network = parseNetwork(withoutBrackets(entry).replace(/\/$/, ''));
  if (network) return isWithin(host, network);
  const [, domain, port] = /^\*?\.?(.*?)\.?(?::(\d+))?$/.exec(entry)!;
  if (port !== undefined && port !== (url.port || (url.protocol === 'https:' ? '443' : '80'))) return false;
  return entry === '*' || (domain !== '' && (host === domain || host.endsWith(`.${domain}`)));
}

function isWithin(host: string, network: Network): boolean {
  const bytes = parseIp(host);
  return bytes !== undefined && new NetworkSet([network]).has(bytes, 0, bytes.length);
}
