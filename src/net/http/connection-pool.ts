import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import type { Agent } from 'node:http';
import { isIP } from 'node:net';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { withoutBrackets } from '../address.ts';
import { httpModule, type Route } from './http-client.ts';

/** Servers whose addresses and connections one pool keeps. */
const MAX_ORIGINS = 16;

export type LookUp = (url: URL, signal: AbortSignal) => Promise<LookupAddress[]>;

/**
 * Keeps connections open between requests. It looks up each server only once, so a guard that checks the addresses
 * of a route also covers the connections that are open already.
 */
export class ConnectionPool {
  /** By origin, the oldest first. */
  readonly #routes = new Map<string, Route & { readonly agent: Agent }>();
  readonly #lookUp: LookUp;

  constructor(lookUp: LookUp = addressesOf) {
    this.#lookUp = lookUp;
  }

  /** @throws the error of the look-up, or the signal's reason */
  async routeTo(url: URL, signal: AbortSignal): Promise<Route> {
    const known = this.#routes.get(url.origin);
    if (known) return known;
    const addresses = await untilAborted(this.#lookUp(url, signal), signal);
    signal.throwIfAborted();
    const route = this.#routes.get(url.origin) ?? {
      addresses,
      agent: new (httpModule(url).Agent)({ keepAlive: true }),
    };
    this.#routes.set(url.origin, route);
    for (const [origin, { agent }] of this.#routes) {
      if (this.#routes.size <= MAX_ORIGINS) break;
      agent.destroy();
      this.#routes.delete(origin);
    }
    return route;
  }

  /** Closes all connections. Abort the signals of running requests first. */
  close(): void {
    for (const { agent } of this.#routes.values()) agent.destroy();
    this.#routes.clear();
  }
}

/** @throws the error of the look-up */
export async function addressesOf({ hostname }: URL): Promise<LookupAddress[]> {
  const host = withoutBrackets(hostname);
  const family = isIP(host);
  return family === 0 ? await lookup(host, { all: true }) : [{ address: host, family }];
}
