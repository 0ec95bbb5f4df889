import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { FastifyPluginAsync } from 'fastify';
import { hasContentName, withoutContentName } from '../../bittorrent/content-query.ts';
import type { TargetParser } from '../../bittorrent/tracker-target.ts';
import type { TrustedProxies } from '../../net/proxies/trusted-proxies.ts';
import { DOUBT_MS, isKeptStop } from '../../tracker/answering/late-announces.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { AnnounceQueues } from '../access/announce-queues.ts';
import { senderOf } from '../access/client-address.ts';
import { sourceOf } from '../access/request-limits.ts';
import { ApiError } from '../api-errors.ts';
import type { Callers } from './access/callers.ts';
import type { DumpSender } from './stats/send-dump.ts';

export interface AnnounceOptions {
  readonly proxies: TrustedProxies;
  readonly callerOf: Callers['of'];
  /** Answers a scrape without a query. By default that is refused. */
  readonly fullScrapes?: DumpSender | undefined;
}

/**
 * The tracker protocol over HTTP (BEP 3, 48) for requests that the serve thread does not answer itself: keep-alive connections,
 * unusual requests, and platforms without batched system calls. The query is passed on undecoded: info-hashes in it are raw
 * bytes, which decoding as text would corrupt.
 */
export function announceRoutes(
  tracker: Tracker,
  { proxies, callerOf, fullScrapes }: AnnounceOptions,
): FastifyPluginAsync {
  const queues = new AnnounceQueues();
  return async (app) => {
    for (const path of ['/announce', '/scrape'] as const) {
      app.route({
        method: 'GET',
        url: path,
        exposeHeadRoute: false,
        schema: { hide: true },
        handler: async (request, reply) => {
          // Otherwise any web page could announce a content by embedding this URL as an image.
          if (path === '/announce' && isBrowser(request.headers)) {
            throw new ApiError(403, 'FORBIDDEN', 'this address is for BitTorrent clients, not for browsers');
          }
          const asked = rawQuery(request.raw.url ?? '');
          if (path === '/scrape' && asked === '' && fullScrapes !== undefined && !tracker.isPrivate) {
            return fullScrapes.send(request, reply, { format: 'scrape' });
          }
          const client = proxies.announcerOf(senderOf(request), request.headers, request.raw.httpVersion);
          if (client === undefined) {
            throw new ApiError(400, 'UNKNOWN_CLIENT', 'the reverse proxy does not say clearly who sent this request');
          }
          // A proxy or tunnel lends its address to strangers.
          const isNamedByStranger = hasContentName(asked) && callerOf(request).origin.address === undefined;
          const query = isNamedByStranger ? withoutContentName(asked) : asked;
          const { socket } = request.raw;
          const queuedAt = performance.now();
          const { status, body } = await queues.run(sourceOf(client), async () => {
            refuseAbandoned(query, socket, performance.now() - queuedAt);
            return await tracker.answerHttp({ path, query, remoteAddress: client }, () => isOpen(socket));
          });
          return reply.status(status).header('content-type', 'text/plain').send(body);
        },
      });
    }
  };
}

/** Returns the URL by which a request is routed. All paths of announces and scrapes lead to the two routes above. */
export function routedUrl({ url = '/' }: IncomingMessage, parseTarget: TargetParser): string {
  const target = parseTarget(url);
  return target === undefined ? url : `${target.path}?${target.query}`;
}

/**
 * Browsers send Origin and Sec-Fetch-* only with some requests, but always languages and their name, which a page cannot remove.
 * Each of these two alone proves nothing: some clients use a library that sends languages, and others borrow a browser's name.
 */
export function isBrowser(headers: IncomingHttpHeaders): boolean {
  if ('origin' in headers || 'sec-fetch-site' in headers || 'sec-fetch-dest' in headers) return true;
  return 'accept-language' in headers && (headers['user-agent']?.startsWith('Mozilla/5.0 (') ?? false);
}

/** A client that gave up may have announced again elsewhere, and its old announce would undo that. @throws {ApiError} TOO_MANY */
function refuseAbandoned(query: string, socket: Socket, waitedMs: number): void {
  const hasLeft = socket.readableEnded || socket.destroyed;
  if (hasLeft && waitedMs > DOUBT_MS && !isKeptStop(query, waitedMs)) {
    throw new ApiError(429, 'TOO_MANY', 'this request has waited too long behind others from your address; try again');
  }
}

/** Returns false if the client has closed its side of the connection. */
async function isOpen(socket: Socket): Promise<boolean> {
  for (let turn = 0; turn < TURNS_TO_READ_END; turn++) await nextTurn();
  return !socket.readableEnded && !socket.destroyed;
}

/** Node reads the end of a connection in a later turn of the event loop than the data before it, and TLS passes it on in another. */
const TURNS_TO_READ_END = 4;

function rawQuery(url: string): string {
  const mark = url.indexOf('?');
  return mark === -1 ? '' : url.slice(mark + 1);
}
