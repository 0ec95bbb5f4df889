import type { Registry } from '@prometheus-io/client';
import type { FastifyPluginAsync } from 'fastify';
import type { Tracker } from '../../tracker/tracker.ts';
import type { HttpsHealth } from '../tls/https-health.ts';

/** `GET /metrics` for Prometheus. The library loads with the first request, because a starting instance has more urgent work. */
export function metricsRoute(tracker: Tracker, https: HttpsHealth | undefined): FastifyPluginAsync {
  let registry: Promise<Registry> | undefined;
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/metrics',
      schema: { hide: true },
      handler: async (_request, reply) => {
        registry ??= import('./metrics-registry.ts').then(({ trackerRegistry }) => trackerRegistry(tracker, https));
        const { contentType } = await registry;
        return reply.type(contentType).send(await (await registry).metrics());
      },
    });
  };
}
