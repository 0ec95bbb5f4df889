import type { IncomingMessage, ServerResponse } from 'node:http';
import type { FastifyBaseLogger, FastifyInstance } from 'fastify';
import { errorReply } from './api-errors.ts';

/** The code of the error that requests get if the routes cannot be loaded. */
export const NOT_LOADED = 'NOT_LOADED';

type App = Pick<FastifyInstance, 'routing'> & { close(): PromiseLike<unknown> };
type RequestFilter = (request: IncomingMessage) => boolean;

/**
 * Routes that are loaded and built for the first request. Their libraries cost more time and memory than the rest of a start, and many
 * processes never get a request. Requests wait meanwhile, and then reach the routes in the order in which they arrived.
 *
 * If the load fails, for example because an upgrade has overwritten the code, requests get status 503 with NOT_LOADED.
 * While the server stops, they get 503 with CLOSED. Both replies close the connection.
 */
export class LazyApp {
  readonly #load: () => Promise<App>;
  readonly #logger: FastifyBaseLogger;
  readonly #outlivesClient: RequestFilter;
  #app: App | undefined;
  /** Settles when the waiting requests have been passed on or refused. */
  #loading: Promise<void> | undefined;
  #waiting: ServerResponse[] = [];
  #hasFailed = false;
  #isClosed = false;

  /**
   * @param load is called again for a later request if it fails
   * @param outlivesClient selects the waiting requests that are served even if their connection has closed
   */
  constructor(load: () => Promise<App>, logger: FastifyBaseLogger, outlivesClient: RequestFilter = () => false) {
    this.#load = load;
    this.#logger = logger;
    this.#outlivesClient = outlivesClient;
  }

  readonly answer = (request: IncomingMessage, response: ServerResponse): void => {
    if (this.#isClosed) refuse(response, 'CLOSED', 'this server is stopping');
    else if (this.#app) this.#app.routing(request, response);
    else {
      this.#waiting.push(response);
      this.#loading ??= this.#load()
        .catch((error) => this.#failed(error))
        .then((app) => this.#release(app));
    }
  };

  /** Closes the routes, after the waiting requests have reached them. Can be called twice. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#loading;
    await this.#app?.close();
  }

  #failed(error: unknown): undefined {
    if (!this.#hasFailed) this.#logger.error({ err: error }, CANNOT_LOAD);
    this.#hasFailed = true;
  }

  #release(app: App | undefined): void {
    this.#app = app;
    this.#loading = undefined;
    for (const response of this.#waiting.splice(0)) {
      // A route would wait for ever for the end of a reply whose client has already left.
      if (response.req.socket.destroyed && !this.#outlivesClient(response.req)) continue;
      if (app) app.routing(response.req, response);
      else refuse(response, NOT_LOADED, CANNOT_LOAD);
    }
  }
}

const CANNOT_LOAD = 'this server cannot load a part of its code, perhaps because an upgrade replaced it; restart it';

function refuse(response: ServerResponse, code: string, message: string): void {
  response.writeHead(503, { 'content-type': 'application/json; charset=utf-8', connection: 'close' });
  response.end(JSON.stringify(errorReply(code, message)));
}
