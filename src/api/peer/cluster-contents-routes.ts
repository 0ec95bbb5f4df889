import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import type { PeerService } from '../../sharing/items/service/peer-service.ts';
import { ContentsQuerySchema, ErrorSchema } from '../schemas.ts';
import { refuse } from './peer-errors.ts';
import { ClusterContentsSchema } from './peer-schemas.ts';

/** Lists what others share, from the cluster's list and the answers in the local network. */
export function clusterContentsRoutes(service: PeerService): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/cluster/contents',
      schema: {
        operationId: 'listClusterContents',
        summary:
          'List the contents of the cluster and of the local network; search, sorting and paging work as in the API of the tracker',
        querystring: ContentsQuerySchema,
        response: { 200: ClusterContentsSchema, 400: ErrorSchema, 503: ErrorSchema },
      },
      handler: async ({ query }) => {
        const { contents, ...rest } = await service.search(query).catch(refuse);
        return {
          contents: contents.map(({ sharedBy, origin: _, ...content }) => ({
            ...content,
            ...(sharedBy && { sharedBy: [...sharedBy] }),
          })),
          ...rest,
        };
      },
    });
  };
}
