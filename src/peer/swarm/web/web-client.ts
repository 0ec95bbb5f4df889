import { ConnectionPool, type LookUp } from '../../../net/http/connection-pool.ts';
import {
  type HttpReply,
  type HttpRequest,
  type HttpTarget,
  httpRequest,
  type Route,
} from '../../../net/http/http-client.ts';
import type { SourceAddresses } from '../../../net/source-addresses.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { refusalToFetch } from '../../base/named-by-strangers.ts';
import { asWebError, WebError } from './web-error.ts';

export const MAX_REDIRECTS = 10;

export interface WebRequest extends Pick<HttpRequest, 'signal' | 'mayDowngrade'> {
  /** The value of the `Range` header. */
  readonly range?: string;
}

/** Fetches files over connections that stay open, under the rules for addresses from strangers. */
export class WebClient {
  readonly #pool: ConnectionPool;
  readonly #sources: SourceAddresses;

  constructor({ environment }: Scope, lookUp?: LookUp) {
    this.#sources = environment.sources;
    this.#pool = new ConnectionPool({ lookUp, looksUpOnce: true });
  }

  /**
   * Returns the first reply that is no redirect, whatever its status. Has no time limit of its own.
   * @throws {WebError} or the signal's reason
   */
  async get(first: HttpTarget, { signal, mayDowngrade, range }: WebRequest): Promise<HttpReply> {
    const headers = { accept: '*/*', 'accept-encoding': 'identity', ...(range !== undefined && { range }) };
    const guard = async (target: HttpTarget) => {
      const route = await this.#pool.routeTo(target.url, signal);
      checkAddresses(target, route);
      return route;
    };
    try {
      const rules = { maxRedirects: MAX_REDIRECTS, mayDowngrade, guard, sources: this.#sources };
      return await httpRequest(first, { signal, headers, ...rules });
    } catch (error) {
      throw asWebError(error);
    }
  }

  /** Closes all connections. Abort the signals of running requests first. */
  close(): void {
    this.#pool.close();
  }
}

/** @throws {WebError} unless all addresses of the host are allowed: the connection may go to any of them */
export function checkAddresses({ url, redirectedBy }: HttpTarget, { addresses }: Pick<Route, 'addresses'>): void {
  for (const { address } of addresses) {
    const refusal = refusalToFetch(url, address, redirectedBy);
    if (refusal === undefined) continue;
    if (redirectedBy === undefined) throw new WebError('NOT_ALLOWED', refusal);
    throw new WebError('NO_FILE', `its redirect to ${url.host} is not followed: ${refusal}`);
  }
}
