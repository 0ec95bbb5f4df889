import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { authority } from '../../net/address.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { IdentitySchema } from '../cluster-schemas.ts';

/** `GET /api/v1/identity`. Everyone who can announce may read it, because a peer must know whom it tells about its contents. */
export function identityRoute(tracker: Tracker): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/identity',
      schema: {
        operationId: 'getIdentity',
        tags: ['cluster'],
        summary: 'Get which cluster this instance belongs to; needs no permission',
        response: { 200: IdentitySchema },
      },
      handler: async () => {
        const { cluster } = tracker.settings.member;
        const { group } = tracker.settings.listening;
        const clusterId = tracker.status().clusterId ?? null;
        return { cluster, clusterId, group: group === undefined ? null : authority(group.host, group.port) };
      },
    });
  };
}
