import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { CallerSchema, ErrorSchema } from '../../schemas.ts';
import type { Guard } from './guard.ts';
import { isThisMachine } from './origin.ts';

/**
 * `GET /api/v1/caller`. The pages try a token here before they keep it, and commands learn where this instance has left one.
 * @param runFile see net/run-file.ts
 */
export function callerRoute(guard: Guard, runFile: string | undefined): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/caller',
      schema: {
        operationId: 'getCaller',
        tags: ['cluster'],
        summary: 'Get the rights of this request; needs no permission, but refuses a wrong token',
        response: { 200: CallerSchema, 401: ErrorSchema, 429: ErrorSchema },
      },
      handler: async (request) => {
        const { rights, token, origin } = guard.callerOf(request);
        if (token === 'wrong' || token === 'blocked') guard.refuse(request, 'viewer');
        const isHere = origin.isDirect && isThisMachine(origin.address ?? '');
        return { rights, runFile: isHere ? (runFile ?? null) : null };
      },
    });
  };
}
