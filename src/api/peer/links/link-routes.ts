// Routes with which the peer's user creates and ends links. The links themselves have a server of their own.

import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import type { PeerService } from '../../../sharing/items/service/peer-service.ts';
import { ErrorSchema } from '../../schemas.ts';
import { refuse } from '../peer-errors.ts';
import { readableContent } from '../peer-routes.ts';
import { ContentParamsSchema } from '../peer-schemas.ts';
import { ContentLinkSchema, LinkSchema, NewLinkSchema } from './link-schemas.ts';
import type { Links } from './links.ts';

const URL = '/api/v1/contents/:sha1/link';

export function linkRoutes(peer: LocalPeer, service: PeerService, links: Links): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: URL,
      schema: {
        operationId: 'getLink',
        summary: 'Get the link of a content, if it has one',
        params: ContentParamsSchema,
        response: { 200: ContentLinkSchema, 404: ErrorSchema },
      },
      handler: async ({ params: { sha1 } }) => ({
        link: peer.sha1sOf(sha1).flatMap((each) => links.find(each) ?? [])[0] ?? null,
      }),
    });

    app.route({
      method: 'PUT',
      url: URL,
      schema: {
        operationId: 'createLink',
        summary: 'Serve a complete content by HTTP at a secret address, until the link is ended or the content removed',
        params: ContentParamsSchema,
        body: NewLinkSchema,
        response: { 200: LinkSchema, 403: ErrorSchema, 404: ErrorSchema, 409: ErrorSchema, 422: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, body }) => {
        const { status } = await readableContent(peer, service, sha1);
        return await links.create(status.sha1, body?.port).catch(refuse);
      },
    });

    app.route({
      method: 'DELETE',
      url: URL,
      schema: {
        operationId: 'endLink',
        summary: 'End the link of a content, and break off its downloads',
        params: ContentParamsSchema,
        response: { 204: z.void(), 422: ErrorSchema },
      },
      handler: async ({ params: { sha1 } }, reply) => {
        for (const each of peer.sha1sOf(sha1)) await links.end(each).catch(refuse);
        return reply.status(204).send();
      },
    });
  };
}
