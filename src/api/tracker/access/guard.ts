import type { FastifyInstance, FastifyRequest, RouteOptions } from 'fastify';
import { unknownHost } from '../../access/host-names.ts';
import type { Rights } from '../../cluster-schemas.ts';
import { ErrorSchema } from '../../schemas.ts';
import { isBrowser } from '../announce-routes.ts';
import { STATS_MODES } from '../stats/stats-text.ts';
import { allows, type Caller, Callers, type CallersOptions } from './callers.ts';
import { refusal } from './refusals.ts';
import { ROUTE_RIGHTS, STATS_ROUTE } from './route-rights.ts';

export interface GuardOptions extends CallersOptions {
  readonly statsPath: string;
}

/** Admits each request to an instance only if its caller has the rights that ROUTE_RIGHTS asks for. */
export class Guard {
  readonly #options: GuardOptions;
  readonly #callers: Callers;
  /** The requests of open event streams. */
  readonly #listeners = new Set<FastifyRequest>();

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#callers = new Callers(options);
    options.rules.onChange(() => this.#endRefusedStreams());
  }

  /** Covers the routes that `app` gets from now on. The check comes before the body is read, so refused callers cannot upload one. */
  protect(app: FastifyInstance): void {
    app.addHook('onRoute', (route) => this.#describe(route));
    app.addHook('onRequest', async (request) => this.check(request));
  }

  callerOf(request: FastifyRequest): Caller {
    return this.#callers.of(request);
  }

  has(request: FastifyRequest, rights: Rights): boolean {
    return allows(this.callerOf(request).rights, rights);
  }

  /** @throws {ApiError} UNAUTHORIZED or TOO_MANY_TRIES */
  require(request: FastifyRequest, rights: Rights): void {
    if (!this.has(request, rights)) this.refuse(request, rights);
  }

  /** @throws {ApiError} UNAUTHORIZED or TOO_MANY_TRIES, always */
  refuse(request: FastifyRequest, needed: Rights): never {
    throw refusal(this.callerOf(request), needed, this.#options.rules.inForce);
  }

  /**
   * Checks a request against its route. Call it again after a query, because the tracker may have turned out to be private meanwhile.
   * @throws {ApiError} UNAUTHORIZED, TOO_MANY_TRIES or UNKNOWN_HOST
   */
  check(request: FastifyRequest): void {
    const { url } = request.routeOptions;
    // The pages have no route, and contain no data.
    if (url === undefined) return;
    const needed = this.#rightsFor(request.method, url);
    if (needed === 'stranger') return;
    this.require(request, needed);
    const { host } = request.headers;
    if (this.callerOf(request).token === 'right' || this.#callers.hosts.isKnown(host)) return;
    if (url !== this.#options.statsPath || !isMonitoring(request)) throw unknownHost(host);
  }

  /** Ends this stream as soon as its caller may no longer read. @returns a function to call when it has ended */
  watchStream(request: FastifyRequest): () => void {
    this.#listeners.add(request);
    return () => this.#listeners.delete(request);
  }

  #endRefusedStreams(): void {
    for (const request of this.#listeners) {
      try {
        this.check(request);
      } catch {
        request.socket.destroy();
      }
    }
  }

  #rightsFor(method: string, url: string): Rights {
    const route = `${method === 'HEAD' ? 'GET' : method} ${url === this.#options.statsPath ? STATS_ROUTE : url}`;
    const rights = ROUTE_RIGHTS[route];
    if (rights === undefined) throw new Error(`ROUTE_RIGHTS has no row for ${route}`);
    return rights;
  }

  /** Adds the route's rights and refusals to the OpenAPI document. */
  #describe(route: RouteOptions): void {
    const rights = this.#rightsFor(String(route.method), route.url);
    if (rights === 'stranger' || route.schema?.response === undefined) return;
    const response = { ...route.schema.response, 401: ErrorSchema, 403: ErrorSchema, 429: ErrorSchema };
    const security = rights === 'administrator' ? [{ adminToken: [] }] : [{ adminToken: [] }, { viewerToken: [] }, {}];
    route.schema = { ...route.schema, response, security };
  }
}

/**
 * Monitoring asks for the statistics under the tracker's public name. Unknown names are a danger only in browsers, where a page of another
 * site can use one. Such a page can change the browser's name, so for lists of contents even a language is suspect.
 */
function isMonitoring({ headers, url }: FastifyRequest): boolean {
  const mode = new URLSearchParams(url.split('?')[1]).get('mode') ?? 'peer';
  return !isBrowser(headers) && (STATS_MODES.has(mode) || !('accept-language' in headers));
}
