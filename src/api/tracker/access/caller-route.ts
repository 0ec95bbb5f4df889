import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { proofOf } from '../../../net/run-file.ts';
import { CallerSchema, ErrorSchema } from '../../schemas.ts';
import type { Guard } from './guard.ts';

/** The token of this run of the instance, and the file that has it. See net/run-file.ts. */
export interface Run {
  readonly token: string;
  readonly file: string;
}

const QuerySchema = z.object({
  challenge: z.string().max(100).default('').meta({ description: 'Random text, for `proof`' }),
});

/** `GET /api/v1/caller`. The pages try a token here before they keep it, and commands learn where this instance has left one. */
export function callerRoute(guard: Guard, run: Run | undefined): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/caller',
      schema: {
        operationId: 'getCaller',
        tags: ['cluster'],
        summary: 'Get the rights of this request; needs no permission, but refuses a wrong token',
        querystring: QuerySchema,
        response: { 200: CallerSchema, 400: ErrorSchema, 401: ErrorSchema, 429: ErrorSchema },
      },
      handler: async (request) => {
        const { rights, token, origin } = guard.callerOf(request);
        if (token === 'wrong' || token === 'blocked') guard.refuse(request, 'viewer');
        const { address } = origin;
        if (run === undefined || !origin.isHere) return { rights, address, runFile: null, proof: null };
        return { rights, address, runFile: run.file, proof: proofOf(run.token, request.query.challenge) };
      },
    });
  };
}
