import type { ServerResponse } from 'node:http';
import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { PeerError } from '../../sharing/base/peer-error.ts';
import type { PeerService } from '../../sharing/items/service/peer-service.ts';
import { ErrorSchema } from '../schemas.ts';
import { PeerIdentitySchema, PeerStatusSchema, TransferSchema } from './peer-schemas.ts';

/** Routes for the peer as a whole: its settings, its transfer history, its events and its end. */
export function statusRoutes(
  service: PeerService,
  run: string,
  listen: (response: ServerResponse) => void,
  onStop: (() => void) | undefined,
): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/peer',
      schema: {
        operationId: 'getPeer',
        summary: 'Get the folders, the rate limits and the tracker of this peer',
        response: { 200: PeerStatusSchema },
      },
      handler: async () => service.status,
    });

    app.route({
      method: 'POST',
      url: '/api/v1/peer/stop',
      schema: {
        operationId: 'stopPeer',
        summary: 'End this peer, as Ctrl-C does. Its contents continue when it starts again',
        response: { 202: z.void(), 409: ErrorSchema },
      },
      handler: async (_request, reply) => {
        if (!onStop) throw new PeerError('NOT_NOW', 'this peer is part of another program; end that program instead');
        // Stopping closes all connections, so the reply must leave first.
        reply.raw.once('close', onStop);
        return reply.status(202).send();
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/identity',
      schema: {
        operationId: 'getIdentity',
        summary: 'Tell this run of the peer from others that have had the same port',
        response: { 200: PeerIdentitySchema },
      },
      handler: async () => ({ run }),
    });

    app.route({
      method: 'GET',
      url: '/api/v1/transfer',
      schema: {
        operationId: 'getTransfer',
        summary: 'Get the bytes received and sent in each of the last seconds',
        response: { 200: TransferSchema },
      },
      handler: async () => service.history.view(),
    });

    app.route({
      method: 'GET',
      url: '/api/v1/events',
      exposeHeadRoute: false,
      schema: {
        operationId: 'listen',
        summary: 'Server-sent events: first a `snapshot` of everything, then `changes`, at most ten times per second',
      },
      handler: async (_request, reply) => {
        listen(reply.raw);
        reply.hijack();
      },
    });
  };
}
