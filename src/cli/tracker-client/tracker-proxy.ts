// Decides whether a command reaches an instance through the proxy that the environment names.

import { lookup } from 'node:dns/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { isWildcard, withoutBrackets } from '../../net/address.ts';
import { addressKind, isOwnAddress } from '../../net/address-kind.ts';
import { literalAddressOf, type Route } from '../../net/http/http-client.ts';
import { TunnelError } from '../../net/http/http-error.ts';
import { proxyFor, routeThrough } from '../../net/http/proxy.ts';
import { CommandError } from '../command-error.ts';

/** In some networks only the proxy can look up names, and the machine's own look-up hangs. */
const LOOKUP_MS = 2_000;

/** By host name. A command may send thousands of requests. */
const lookups = new Map<string, Promise<boolean>>();

export interface TrackerProxy {
  /** The connection closes after the reply, or with the signal. */
  route(signal: AbortSignal): Promise<Route>;
  /** Returns the error for a request that got no reply on that route. */
  explain(cause: Error): CommandError;
}

/**
 * Returns undefined if requests go directly to the instance.
 * @param url must be HTTPS, because a proxy could read the tokens in any other request
 * @throws {CommandError} UNREACHABLE if the variable is not the URL of a proxy
 */
export async function trackerProxy(url: URL): Promise<TrackerProxy | undefined> {
  let proxy: URL | undefined;
  try {
    proxy = proxyFor(url, process.env);
  } catch (cause) {
    // A wrong variable does not matter for an instance that needs no proxy.
    if (await isThisMachine(url)) return undefined;
    throw new CommandError('UNREACHABLE', `the tracker at ${url.origin} ${(cause as Error).message}`, { cause });
  }
  if (proxy === undefined || (await isThisMachine(url))) return undefined;
  return { route: (signal) => routeThrough(proxy, url, signal), explain: (cause) => proxyError(proxy, url, cause) };
}

/** Names only the host of the proxy, because its URL may contain a password. */
function proxyError(proxy: URL, url: URL, cause: Error): CommandError {
  const status = cause instanceof TunnelError ? cause.status : undefined;
  const problem =
    status === undefined
      ? `the tracker at ${url.origin} ${cause.message}; check it and the proxy ${proxy.host}`
      : `the proxy ${proxy.host} replied with HTTP status ${status} instead of connecting to the tracker at ${url.origin}; ${adviceFor(status)}`;
  const message = `${problem}. To ask the tracker directly, add ${withoutBrackets(url.hostname)} to no_proxy`;
  return new CommandError('UNREACHABLE', message, { cause });
}

function adviceFor(status: number): string {
  if (status === 407) return 'give its login in https_proxy, as http://USER:PASSWORD@HOST:PORT';
  if (status === 403) return 'check that it allows this host and port';
  return 'check that the instance runs, and that the proxy can reach it';
}

async function isThisMachine(url: URL): Promise<boolean> {
  const address = literalAddressOf(url);
  if (address !== undefined) return isHere(address);
  const { hostname } = url;
  if (!lookups.has(hostname)) lookups.set(hostname, resolvesHere(hostname));
  return await lookups.get(hostname)!;
}

/** A certificate is usually for a name, so operators use that name on the tracker's own machine too. */
async function resolvesHere(name: string): Promise<boolean> {
  const found = lookup(name, { all: true }).catch(() => []);
  const addresses = await Promise.race([found, pause(LOOKUP_MS, [], { ref: false })]);
  return addresses.some(({ address }) => isHere(address));
}

function isHere(address: string): boolean {
  return addressKind(address) === 'loopback' || isWildcard(address) || isOwnAddress(address);
}
