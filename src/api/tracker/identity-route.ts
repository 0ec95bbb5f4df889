import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { authority } from '../../net/address.ts';
import type { Tracker } from '../../tracker/tracker.ts';

const IdentitySchema = z
  .object({
    cluster: z.string().meta({ description: 'Name of the cluster' }),
    clusterId: z.string().nullable().meta({
      description: 'Differs between clusters of the same name; null until this instance belongs to a cluster',
    }),
    group: z
      .string()
      .nullable()
      .meta({ description: 'Multicast group in which peers look for the tracker, ADDRESS:PORT' }),
  })
  .meta({ id: 'Identity' });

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
