import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { isAnyUrl } from '../../../sharing/base/feed-source.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import type { PeerService } from '../../../sharing/items/service/peer-service.ts';
import { ErrorSchema } from '../../schemas.ts';
import { isOwnProgram, isOwnUser } from '../peer-access.ts';
import { refuse } from '../peer-errors.ts';
import { FeedSchema, FeedsSchema, FollowFeedSchema } from './feed-schemas.ts';

const CHANGES = [
  {
    method: 'POST',
    path: '/pause',
    operationId: 'pauseFeed',
    summary: 'Stop reading a feed until it is resumed; its downloads continue',
  },
  {
    method: 'POST',
    path: '/resume',
    operationId: 'resumeFeed',
    summary: 'Resume a feed, read it now, and try its failed torrents again',
  },
  {
    method: 'DELETE',
    path: '',
    operationId: 'removeFeed',
    summary: 'Stop following a feed; its downloads and their files stay',
  },
] as const;

export function feedRoutes(peer: LocalPeer, { folders }: PeerService): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/feeds',
      schema: {
        operationId: 'listFeeds',
        summary: 'List the feeds that this peer follows',
        response: { 200: FeedsSchema },
      },
      handler: async () => ({ feeds: await peer.feeds() }),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/feeds',
      schema: {
        operationId: 'followFeed',
        summary: 'Download and seed what a feed lists, even after a restart. The reply waits for the first reading',
        body: FollowFeedSchema,
        response: { 201: FeedSchema, 400: ErrorSchema, 403: ErrorSchema, 422: ErrorSchema, 429: ErrorSchema },
      },
      handler: async (request, reply) => {
        const { source: typed, folder: named, removeRetired, seedingLimits, proxies } = request.body;
        const folder = named === undefined ? undefined : await folders.toWrite(named, () => isOwnProgram(request));
        const source = isAnyUrl(typed) ? typed : await folders.toRead(typed, 'source');
        const isConfined = !(await isOwnUser(request));
        // The reading has its own limits.
        reply.raw.setTimeout(0);
        const options = { folder, removeRetired, seedingLimits, isConfined, proxies: isConfined ? undefined : proxies };
        return reply.status(201).send(await peer.followFeed(source, options).catch(refuse));
      },
    });

    for (const { method, path, operationId, summary } of CHANGES) {
      app.route({
        method,
        url: `/api/v1/feeds/:id${path}`,
        schema: {
          operationId,
          summary,
          params: FeedSchema.pick({ id: true }),
          response: { 204: z.void(), 404: ErrorSchema, 422: ErrorSchema },
        },
        handler: async ({ params: { id } }, reply) => {
          await peer[operationId](id).catch(refuse);
          return reply.status(204).send();
        },
      });
    }
  };
}
