// The three steps of sharing and sending on the pages: choose a path, see what would go to whom, and send exactly that.

import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { browseDisk } from '../../sharing/items/service/disk-browser.ts';
import type { PeerService } from '../../sharing/items/service/peer-service.ts';
import { ErrorSchema } from '../schemas.ts';
import { refuse } from './peer-errors.ts';
import {
  DiskQuerySchema,
  DiskSchema,
  PreviewProgressParamsSchema,
  PreviewProgressSchema,
  PreviewRequestSchema,
  PreviewSchema,
  SendPreviewedSchema,
} from './preview-schemas.ts';
import { ShareSchema } from './share-schemas.ts';

/** Bytes of a request. It may name many thousand files. */
const bodyLimit = 16 << 20;
const REFUSALS = {
  400: ErrorSchema,
  403: ErrorSchema,
  404: ErrorSchema,
  409: ErrorSchema,
  422: ErrorSchema,
  429: ErrorSchema,
};

export function previewRoutes(service: PeerService): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/disk',
      schema: {
        operationId: 'browseDisk',
        summary: 'List any folder that the peer may share from, and the places to start from',
        querystring: DiskQuerySchema,
        response: { 200: DiskSchema, 400: ErrorSchema, 404: ErrorSchema, 422: ErrorSchema },
      },
      handler: async ({ query: { path } }) => await browseDisk(service.status, path).catch(refuse),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/previews',
      bodyLimit,
      schema: {
        operationId: 'previewDelivery',
        summary: 'Show which files a share, a delivery, a correction or a link would give to whom. Nothing is sent',
        body: PreviewRequestSchema,
        response: { 200: PreviewSchema, ...REFUSALS },
      },
      handler: async ({ body }, reply) => {
        const closed = new AbortController();
        reply.raw.once('close', () => closed.abort());
        const previews = await service.previews();
        return await previews.preview(body, closed.signal).catch(refuse);
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/previews/progress/:progressId',
      schema: {
        operationId: 'getPreviewProgress',
        summary: 'Say how far a preview has come with its scan',
        params: PreviewProgressParamsSchema,
        response: { 200: PreviewProgressSchema, 400: ErrorSchema },
      },
      handler: async ({ params }) => ({ filesFound: (await service.previews()).filesFound(params.progressId) }),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/previews/send',
      bodyLimit,
      schema: {
        operationId: 'sendPreviewed',
        summary:
          'Share or send what a preview has shown. The share fails with CHANGED if the files or targets differ by now',
        body: SendPreviewedSchema,
        response: { 202: ShareSchema, ...REFUSALS },
      },
      handler: async ({ body }, reply) => {
        const previews = await service.previews();
        return reply.status(202).send(await previews.send(body, body.token, body.treeId));
      },
    });
  };
}
