import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import type { Obstacle } from '../../tracker/base/health.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { ErrorSchema, HealthSchema } from '../schemas.ts';

/**
 * `GET /healthz` for load balancers and keepalived, and `GET /readyz` for whoever restarts the instances one after the other. The
 * requests take the same way as an announce that the serve thread hands over, so they also fail if that thread hangs.
 */
export function healthRoute(tracker: Tracker): FastifyPluginAsyncZod {
  return async (app) => {
    const check = (
      url: string,
      operationId: string,
      summary: string,
      failure: string,
      find: () => Obstacle | undefined,
    ) =>
      app.route({
        method: 'GET',
        url,
        schema: {
          operationId,
          tags: ['cluster'],
          summary,
          response: { 200: HealthSchema, 503: ErrorSchema.meta({ description: failure }) },
        },
        handler: async (_request, reply) => {
          const obstacle = find();
          if (obstacle === undefined) return { status: 'ok' as const };
          return reply.code(503).send({ error: obstacle });
        },
      });
    check(
      '/healthz',
      'getHealth',
      'Check whether this instance can answer clients, or forward their requests to the master',
      'Send clients to another instance',
      () => tracker.obstacle(),
    );
    check(
      '/readyz',
      'getReadiness',
      'Check whether this instance also has caught up and votes if it must, so that the next one may be stopped',
      'Wait before you stop another instance',
      () => tracker.delay(),
    );
  };
}
