// Routes for watched and followed contents. They begin with `watch` of a share, and with `follow` of a download.

import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { isTorrentPath } from '../../../sharing/items/get/torrent-path.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import type { PeerService } from '../../../sharing/items/service/peer-service.ts';
import { ApiError } from '../../api-errors.ts';
import { ErrorSchema } from '../../schemas.ts';
import { AwaitNameSchema, ContentParamsSchema } from '../content-schemas.ts';
import { isOwnProgram } from '../peer-access.ts';
import { refuse } from '../peer-errors.ts';
import { AwaitedNameSchema, AwaitedNamesSchema, FollowersSchema } from './following-schemas.ts';

export function followingRoutes(peer: LocalPeer, service: PeerService): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/followers',
      schema: {
        operationId: 'listFollowers',
        summary: 'List the machines that follow a content of this peer, with the version that each of them has',
        params: ContentParamsSchema,
        response: { 200: FollowersSchema, 404: ErrorSchema },
      },
      handler: async ({ params: { sha1 } }) => {
        const followers = await peer.followers(sha1);
        const absent = peer.deliveries.absentFollowers(sha1, followers);
        return { followers, ...(absent.length > 0 && { absent }) };
      },
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/contents/:sha1/following',
      schema: {
        operationId: 'stopFollowing',
        summary: 'Stop watching or following; the content stays in the list with the version that it has',
        params: ContentParamsSchema,
        response: { 204: z.void(), 404: ErrorSchema, 422: ErrorSchema },
      },
      handler: async ({ params: { sha1 } }, reply) => {
        await peer.stopFollowing(sha1).catch(refuse);
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/awaited-names',
      schema: {
        operationId: 'listAwaitedNames',
        summary: 'List the names that the peer will follow once somebody shares them',
        response: { 200: AwaitedNamesSchema },
      },
      handler: async () => ({ names: peer.awaited.all }),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/awaited-names',
      schema: {
        operationId: 'awaitName',
        summary: 'Follow a name once somebody shares it, even after a restart. It then moves to the list of contents',
        body: AwaitNameSchema,
        response: { 202: AwaitedNameSchema, 400: ErrorSchema, 403: ErrorSchema, 429: ErrorSchema },
      },
      handler: async (request, reply) => {
        const { name, folder: named = service.status.downloads } = request.body;
        if (isTorrentPath(name))
          throw new ApiError(400, 'BAD_REQUEST', 'body: name must not be that of a torrent file');
        const folder = await service.folders.toWrite(named, () => isOwnProgram(request));
        return reply.status(202).send(await peer.awaited.add({ ...request.body, folder }));
      },
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/awaited-names/:id',
      schema: {
        operationId: 'stopAwaiting',
        summary: 'Stop waiting for a name',
        params: AwaitedNameSchema.pick({ id: true }),
        response: { 204: z.void() },
      },
      handler: async ({ params: { id } }, reply) => {
        await peer.awaited.remove(id);
        return reply.status(204).send();
      },
    });
  };
}
