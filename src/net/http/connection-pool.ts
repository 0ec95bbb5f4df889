import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import type { Agent } from 'node:http';
import { isIP } from 'node:net';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { withoutBrackets } from '../address.ts';
import { keepAliveAgent, type Route } from './http-client.ts';

/** Servers whose addresses and connections one pool keeps. */
const MAX_ORIGINS = 16;

export type LookUp = (url: URL, signal: AbortSignal) => Promise<LookupAddress[]>;

export interface PoolOptions {
  readonly lookUp?: LookUp | undefined;
  /** By default, the server is looked up for each request, so that the pool can last for months. */
  readonly looksUpOnce?: boolean;
  /** A connection closes when it has been idle for this long. A pool without this limit must be closed. */
  readonly idleMs?: number;
}

interface PooledRoute extends Route {
  readonly agent: Agent;
}

/**
 * Keeps connections open between requests. A server with new addresses gets new connections, so a guard that checks the
 * addresses of a route also covers the connections that are open already.
 */
export class ConnectionPool {
  /** By origin, the oldest first. */
  readonly #routes = new Map<string, PooledRoute>();
  readonly #options: PoolOptions;

  constructor(options: PoolOptions) {
    this.#options = options;
  }

  /** @throws the error of the look-up, or the signal's reason */
  async routeTo(url: URL, signal: AbortSignal): Promise<Route> {
    const { lookUp = addressesOf, looksUpOnce, idleMs } = this.#options;
    const { origin } = url;
    if (looksUpOnce && this.#routes.has(origin)) return this.#routes.get(origin)!;
    const addresses = await untilAborted(lookUp(url, signal), signal);
    signal.throwIfAborted();
    const known = this.#routes.get(origin);
    if (known && keyOf(known.addresses) === keyOf(addresses)) return known;
    this.#retire(origin);
    const route = { addresses, agent: keepAliveAgent(url, { timeout: idleMs }) };
    this.#routes.set(origin, route);
    if (this.#routes.size > MAX_ORIGINS) this.#retire(this.#routes.keys().next().value!);
    return route;
  }

  /** Closes all connections. Abort the signals of running requests first. */
  close(): void {
    for (const { agent } of this.#routes.values()) agent.destroy();
    this.#routes.clear();
  }

  /** Closes the idle connections now, and the others after their replies. */
  #retire(origin: string): void {
    const agent = this.#routes.get(origin)?.agent;
    if (!agent) return;
    this.#routes.delete(origin);
    agent.maxFreeSockets = 0;
    for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
  }
}

/** @throws the error of the look-up */
export async function addressesOf({ hostname }: URL): Promise<LookupAddress[]> {
  const host = withoutBrackets(hostname);
  const family = isIP(host);
  return family === 0 ? await lookup(host, { all: true }) : [{ address: host, family }];
}

function keyOf(addresses: readonly LookupAddress[]): string {
  return addresses
    .map(({ address }) => address)
    .sort()
    .join();
}
