import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import type { z } from 'zod';
import type { Tracker } from '../../tracker/tracker.ts';
import { ApiError } from '../api-errors.ts';
import { safeNumber } from '../safe-number.ts';
import {
  ContentDetailSchema,
  ContentsQuerySchema,
  ContentsSchema,
  ErrorSchema,
  PeersQuerySchema,
  Sha1ParamsSchema,
  Sha1Schema,
} from '../schemas.ts';
import type { Guard } from './access/guard.ts';

export function contentsRoutes(tracker: Tracker, guard: Guard): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/contents',
      schema: {
        operationId: 'listContents',
        tags: ['contents'],
        summary: 'List the available contents, ordered by sha1 or searched and sorted',
        querystring: ContentsQuerySchema,
        response: { 200: ContentsSchema, 400: ErrorSchema, 503: ErrorSchema },
      },
      handler: async (request) => {
        const { query } = request;
        if (query.name !== undefined && (query.search ?? query.sort) !== undefined) {
          throw new ApiError(
            400,
            'BAD_REQUEST',
            'query: name does not work with search or sort; give only one of them',
          );
        }
        const { contents, appliedIndex, ...rest } = await tracker.contents({ ...query, after: cursorOf(query) });
        guard.check(request);
        return { contents: [...contents], ...rest, appliedIndex: safeNumber(appliedIndex) };
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1',
      schema: {
        operationId: 'getContent',
        tags: ['contents'],
        summary: 'Get one content and its peers. Only named viewers and administrators get their addresses',
        params: Sha1ParamsSchema,
        querystring: PeersQuerySchema,
        response: { 200: ContentDetailSchema, 400: ErrorSchema, 404: ErrorSchema },
      },
      handler: async (request) => {
        const {
          params: { sha1 },
          query: { after, ...page },
        } = request;
        const content = await tracker.content(sha1, after === undefined ? page : { after, ...page });
        guard.check(request);
        if (content === undefined)
          throw new ApiError(
            404,
            'NOT_FOUND',
            `there is no content ${sha1}; no peer has announced it, or the admission lists exclude it`,
          );
        const appliedIndex = safeNumber(content.appliedIndex);
        return guard.has(request, 'named-viewer')
          ? { ...content, peers: [...content.peers], appliedIndex, peersHidden: false }
          : { ...content, peers: [], next: null, appliedIndex, peersHidden: true };
      },
    });
  };
}

/** Returns the cursor for the next page. Without `search` and `sort` it is a sha1, which may be in capitals. */
function cursorOf({ after, search, sort }: z.infer<typeof ContentsQuerySchema>): string | undefined {
  if (after === undefined || search !== undefined || sort !== undefined) return after;
  const sha1 = Sha1Schema.safeParse(after);
  if (!sha1.success) throw new ApiError(400, 'BAD_REQUEST', `query: after ${sha1.error.issues[0].message}`);
  return sha1.data;
}
