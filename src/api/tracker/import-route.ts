import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import { badLinesText, readInfoHashList } from '../../tracker/base/info-hash-list.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { ImportQuerySchema, ImportResultSchema, ListParamsSchema } from '../admission-schemas.ts';
import { ApiError } from '../api-errors.ts';
import { ErrorSchema } from '../schemas.ts';

export function importRoute(tracker: Tracker): FastifyPluginAsyncZod {
  return async (app) => {
    // The route reads the body itself, because it can be long.
    app.removeAllContentTypeParsers();
    app.addContentTypeParser('*', (_request, _body, done) => done(null));
    app.route({
      method: 'POST',
      url: '/api/v1/admission/:list/import',
      schema: {
        operationId: 'importAdmissionList',
        tags: ['admission'],
        summary: 'Add the info hashes of a file to a list, remove them, or replace the list, in one step',
        description: 'The body is a text with one info hash per line. If a line is invalid, nothing changes.',
        params: ListParamsSchema,
        querystring: ImportQuerySchema,
        response: { 200: ImportResultSchema, 400: ErrorSchema, 409: ErrorSchema, 503: ErrorSchema },
      },
      handler: async ({ params: { list }, query: { action }, raw }) => {
        const file = await readInfoHashList(raw.iterator({ destroyOnReturn: false })).catch((error: Error) => {
          throw badList(fileProblem(error));
        });
        try {
          if (file.badLines > 0) throw badList(`it has ${badLinesText(file)}`);
          if (file.infoHashes.length === 0) throw badList('it has no info-hashes');
          return await tracker.importList({ list, action }, file.infoHashes);
        } finally {
          freeBuffer(file.infoHashes);
        }
      },
    });
  };
}

function badList(problem: string): ApiError {
  return new ApiError(400, 'BAD_REQUEST', `nothing was changed, because the body cannot be used: ${problem}`);
}
