import { Readable } from 'node:stream';
import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import type { LocalPeer } from '../../peer/control/local-peer.ts';
import type { PeerService } from '../../peer/control/service/peer-service.ts';
import { ApiError } from '../api-errors.ts';
import { parseRange } from './byte-range.ts';
import { fileHeaders } from './file-headers.ts';
import { refuse } from './peer-errors.ts';
import { readableContent } from './peer-routes.ts';
import { ContentParamsSchema } from './peer-schemas.ts';

/** A reader may pause for this long, or wait this long for a missing piece, before the connection is closed. */
const SILENCE_MS = 10 * 60 * 1_000;

/** Sends the files of a content to the browser, also while they are being downloaded. */
export function fileDataRoutes(peer: LocalPeer, service: PeerService): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: ['GET', 'HEAD'],
      url: '/api/v1/contents/:sha1/data/*',
      schema: {
        operationId: 'getFileData',
        summary:
          'Get a file by its path inside the content. If it is incomplete, the reply waits for missing parts, which are downloaded first. Supports Range',
        params: ContentParamsSchema.extend({ '*': z.string() }),
        querystring: z.object({
          save: z.string().optional().meta({ description: 'If present, browsers save the file instead of showing it' }),
        }),
      },
      handler: async ({ params: { sha1, '*': path }, query: { save }, headers, method }, reply) => {
        const content = await readableContent(peer, service, sha1);
        const file = content.file(path);
        const { size: length, index } = file;
        // An ID outlives these bytes, so it must not be in the tag.
        const tag = `"${content.status.sha1}-${index}"`;
        const isSame = headers['if-range'] === undefined || headers['if-range'] === tag;
        const range = isSame ? parseRange(headers.range, length) : undefined;
        if (range === 'unsatisfiable') {
          reply.header('content-range', `bytes */${length}`);
          throw new ApiError(416, 'BAD_RANGE', `the file has only ${length} bytes`);
        }
        reply.headers({
          ...fileHeaders(path, save === undefined ? 'inline' : 'attachment'),
          'accept-ranges': 'bytes',
          etag: tag,
        });
        const { start, end } = range ?? { start: 0, end: length };
        if (range) reply.status(206).header('content-range', `bytes ${start}-${end - 1}/${length}`);
        reply.header('content-length', end - start);
        if (method === 'HEAD') return reply.send();
        const gone = new AbortController();
        reply.raw.setTimeout(SILENCE_MS);
        reply.raw.on('close', () => gone.abort());
        return reply.send(Readable.from(refusing(file.read(start, end, gone.signal))));
      },
    });
  };
}

/** @throws {ApiError} if the download stops before everything has arrived */
async function* refusing(parts: AsyncGenerator<Buffer, void>): AsyncGenerator<Buffer, void> {
  try {
    yield* parts;
  } catch (error) {
    refuse(error as Error);
  }
}
