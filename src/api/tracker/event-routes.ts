import type { FastifyRequest } from 'fastify';
import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import type { AddressOf } from '../access/client-address.ts';
import { refuseForeignListeners } from '../access/foreign-pages.ts';
import { sourceOf } from '../access/request-limits.ts';
import { SnapshotSchema } from '../event-schemas.ts';
import { ErrorSchema } from '../schemas.ts';
import type { Guard } from './access/guard.ts';
import type { InstanceEvents } from './instance-events.ts';

export interface EventRoutesOptions {
  readonly addressOf: AddressOf;
  readonly guard: Guard;
  /** Returns whether a page of another origin has sent the request, and may read the reply. */
  readonly isWelcome: (request: FastifyRequest) => boolean;
}

export function eventRoutes(
  events: InstanceEvents,
  { addressOf, guard, isWelcome }: EventRoutesOptions,
): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/events',
      exposeHeadRoute: false,
      onRequest: async (request) => {
        if (!isWelcome(request)) refuseForeignListeners(request);
      },
      schema: {
        operationId: 'listen',
        tags: ['cluster'],
        summary:
          'Server-sent events: first a `snapshot`, then `cluster`, `sample` and `timeline` events as things change',
        response: {
          200: {
            description: 'A stream of events. This schema is the data of the first one, `snapshot`',
            content: { 'text/event-stream': { schema: SnapshotSchema } },
          },
          503: ErrorSchema,
        },
      },
      handler: async (request, reply) => {
        const source = sourceOf(addressOf(request));
        const headers = reply.getHeaders() as Record<string, string>;
        events.listen(reply.raw, headers, source);
        reply.raw.once('close', guard.watchStream(request));
        reply.hijack();
      },
    });
    // Must run before the server waits for its connections to end.
    app.addHook('preClose', async () => events.close());
  };
}
