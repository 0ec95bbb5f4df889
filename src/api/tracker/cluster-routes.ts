import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import type { Tracker } from '../../tracker/tracker.ts';
import { ClusterSchema, ErrorSchema, MemberParamsSchema } from '../schemas.ts';
import type { InstanceEvents } from './instance-events.ts';

export function clusterRoutes(tracker: Tracker, events: InstanceEvents): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'DELETE',
      url: '/api/v1/cluster/members/:id',
      schema: {
        operationId: 'removeMember',
        tags: ['cluster'],
        summary: 'Remove a dead or stopped instance from the cluster; works at any instance',
        params: MemberParamsSchema,
        response: {
          200: ClusterSchema.meta({ description: 'It was removed. The cluster as this instance sees it now' }),
          400: ErrorSchema,
          404: ErrorSchema,
          409: ErrorSchema,
          503: ErrorSchema,
        },
      },
      handler: async ({ params: { id } }) => {
        await tracker.removeMember(id);
        return events.cluster();
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/cluster',
      schema: {
        operationId: 'getCluster',
        tags: ['cluster'],
        summary: 'Get the cluster as this instance sees it',
        response: { 200: ClusterSchema },
      },
      handler: async () => events.cluster(),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/cluster/step-down',
      schema: {
        operationId: 'stepDown',
        tags: ['cluster'],
        summary: 'Make the master hand over to another instance; works at any instance',
        response: {
          200: ClusterSchema.meta({
            description: 'The master has handed over. The cluster as this instance sees it now',
          }),
          409: ErrorSchema,
          503: ErrorSchema,
        },
      },
      handler: async () => {
        const { master } = tracker.status();
        await tracker.stepDown();
        await otherMaster(tracker, master);
        return events.cluster();
      },
    });
  };
}

/** Longest wait for the news of a new master, in milliseconds. */
const NEWS_MS = 5_000;

/** Waits until this instance knows another master than the previous one, but no longer than NEWS_MS. */
async function otherMaster(tracker: Tracker, previous: string | undefined): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const look = () => {
    const { master } = tracker.status();
    if (master !== undefined && master !== previous) resolve();
  };
  const unlisten = tracker.onStatus(look);
  const timer = setTimeout(resolve, NEWS_MS);
  look();
  await promise;
  clearTimeout(timer);
  unlisten();
}
