import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import type { Tracker } from '../../tracker/tracker.ts';
import {
  AdmissionListChangeSchema,
  AdmissionModeChangeSchema,
  AdmissionQuerySchema,
  AdmissionSchema,
  ErrorSchema,
  ListParamsSchema,
} from '../schemas.ts';

const CHANGE_REPLIES = {
  204: z.void().meta({ description: 'The change is durable' }),
  400: ErrorSchema,
  409: ErrorSchema,
  503: ErrorSchema,
};

export function admissionRoutes(tracker: Tracker): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/admission',
      schema: {
        operationId: 'getAdmission',
        tags: ['admission'],
        summary: 'Get the admission mode and one of the two lists',
        querystring: AdmissionQuerySchema,
        response: { 200: AdmissionSchema, 400: ErrorSchema },
      },
      handler: async (request) => {
        const { list, after, limit } = request.query;
        const page = await tracker.admission(after === undefined ? { list, limit } : { list, after, limit });
        return { ...page, sha1s: [...page.sha1s] };
      },
    });

    app.route({
      method: 'PUT',
      url: '/api/v1/admission/mode',
      schema: {
        operationId: 'setAdmissionMode',
        tags: ['admission'],
        summary: 'Admit all contents, only those on the allow-list, or all except those on the deny-list',
        body: AdmissionModeChangeSchema,
        response: CHANGE_REPLIES,
      },
      handler: async ({ body: { mode } }, reply) => {
        await tracker.changeAdmission({ mode });
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/admission/:list',
      schema: {
        operationId: 'addToAdmissionList',
        tags: ['admission'],
        summary: 'Add contents to the allow-list or the deny-list',
        params: ListParamsSchema,
        body: AdmissionListChangeSchema,
        response: CHANGE_REPLIES,
      },
      handler: async ({ params: { list }, body: { sha1s } }, reply) => {
        await tracker.changeAdmission({ list, add: sha1s });
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/admission/:list',
      schema: {
        operationId: 'removeFromAdmissionList',
        tags: ['admission'],
        summary: 'Remove contents from the allow-list or the deny-list',
        params: ListParamsSchema,
        body: AdmissionListChangeSchema,
        response: CHANGE_REPLIES,
      },
      handler: async ({ params: { list }, body: { sha1s } }, reply) => {
        await tracker.changeAdmission({ list, remove: sha1s });
        return reply.status(204).send();
      },
    });
  };
}
