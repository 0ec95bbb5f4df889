import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import type { LocalPeer } from '../../peer/control/local-peer.ts';
import { ErrorSchema, Sha1ParamsSchema } from '../schemas.ts';
import { FollowersSchema } from './following-schemas.ts';
import { refuse } from './peer-errors.ts';

/** Routes for watched and followed contents. They begin with `watch` of a share, and with `follow` of a download. */
export function followingRoutes(peer: LocalPeer): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/followers',
      schema: {
        operationId: 'listFollowers',
        summary: 'List the machines that follow a content of this peer, with the version that each of them has',
        params: Sha1ParamsSchema,
        response: { 200: FollowersSchema, 404: ErrorSchema },
      },
      handler: async ({ params: { sha1 } }) => ({ followers: await peer.followers(sha1) }),
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/contents/:sha1/following',
      schema: {
        operationId: 'stopFollowing',
        summary: 'Stop watching or following; the content stays in the list with the version that it has',
        params: Sha1ParamsSchema,
        response: { 204: z.void(), 404: ErrorSchema, 422: ErrorSchema },
      },
      handler: async ({ params: { sha1 } }, reply) => {
        await peer.stopFollowing(sha1).catch(refuse);
        return reply.status(204).send();
      },
    });
  };
}
