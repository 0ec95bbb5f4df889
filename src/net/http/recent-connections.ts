import type { Agent } from 'node:http';
import { RecentMap } from '../../runtime/recent-map.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { addressesOf } from './connection-pool.ts';
import { httpModule, type Route } from './http-client.ts';

/** An idle connection counts against the limit of some servers. */
const IDLE_MS = 1_000;
const MAX_AGENTS = 64;

/**
 * Lets a request use a connection that another one has just finished with. Unlike a `ConnectionPool`, it looks up the
 * server each time, so it can last for months, and it needs no closing.
 */
export class RecentConnections {
  /** By origin and addresses, so that a guard of the addresses also covers the open connections. */
  readonly #agents = new RecentMap<string, Agent>(MAX_AGENTS);

  /** @throws the error of the look-up, or the signal's reason */
  async routeTo(url: URL, signal: AbortSignal): Promise<Route> {
    const addresses = await untilAborted(addressesOf(url), signal);
    const key = [url.origin, ...addresses.map(({ address }) => address).sort()].join(' ');
    const agent = this.#agents.get(key) ?? new (httpModule(url).Agent)({ keepAlive: true, timeout: IDLE_MS });
    this.#agents.set(key, agent);
    return { addresses, agent };
  }
}
