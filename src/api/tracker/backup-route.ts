import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { freeingChunks } from '../../runtime/free-chunks.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { ErrorSchema } from '../schemas.ts';
import type { ClusterRules } from './access/cluster-rules.ts';

/** `GET /api/v1/backup`. */
export function backupRoute(tracker: Tracker, rules: ClusterRules): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/backup',
      schema: {
        operationId: 'getBackup',
        tags: ['cluster'],
        summary: 'Download a backup of all data of the cluster; works at any instance',
        querystring: z.object({
          withoutMajority: z
            .stringbool({ truthy: ['true'], falsy: ['false'] })
            .optional()
            .meta({
              description: 'true: send the data of this instance even if no majority confirms that it is complete',
            }),
        }),
        response: {
          200: z
            .any()
            .meta({ description: 'The file for `swarmkeeper restore`. It is damaged if its last bytes are missing' }),
          503: ErrorSchema,
        },
      },
      // HEAD would make a backup too.
      exposeHeadRoute: false,
      handler: async (request, reply) => {
        const { withoutMajority = false } = request.query;
        const { header, content } = await tracker.backup({ closed: rules.inForce.isClosed ?? true, withoutMajority });
        freeingChunks(reply.raw);
        const day = header.createdAt.slice(0, 10);
        return reply
          .type('application/octet-stream')
          .header('content-disposition', `attachment; filename="${header.cluster}-${day}.backup"`)
          .send(content);
      },
    });
  };
}
