import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import type { LocalPeer } from '../../sharing/items/local-peer.ts';
import type { PeerService } from '../../sharing/items/service/peer-service.ts';
import { ApiError } from '../api-errors.ts';
import { ErrorSchema } from '../schemas.ts';
import { parseRange } from './byte-range.ts';
import { fileHeaders } from './file-headers.ts';
import { isOwnUser } from './peer-access.ts';
import { refuse } from './peer-errors.ts';
import { readableContent, versionWithFiles } from './peer-routes.ts';
import { ContentParamsSchema } from './peer-schemas.ts';

/** A reader may pause for this long, or wait this long for a missing piece, before the connection is closed. */
const SILENCE_MS = 10 * 60 * 1_000;

/** Sends the files of a content to the browser, also while they are being downloaded, and shows their folder. */
export function fileDataRoutes(peer: LocalPeer, service: PeerService): FastifyPluginAsyncZod {
  let isShowing = false;
  return async (app) => {
    app.route({
      method: 'POST',
      url: '/api/v1/contents/:sha1/show-folder',
      schema: {
        operationId: 'showFolder',
        summary: "Show the file or folder in the file manager. Only for the peer's own user on its machine",
        params: ContentParamsSchema,
        response: { 204: z.void(), 403: ErrorSchema, 404: ErrorSchema, 409: ErrorSchema, 429: ErrorSchema },
      },
      handler: async (request, reply) => {
        if (!(await isOwnUser(request))) {
          throw new ApiError(
            403,
            'FORBIDDEN',
            'only the user who runs this peer can open a window, on the same machine',
          );
        }
        const { folder, savedAs } = await peer.status(request.params.sha1);
        const path = await service.folders.toRead(join(folder, savedAs ?? ''));
        if (isShowing) throw new ApiError(429, 'TOO_MANY', 'the file manager is starting; wait a moment');
        isShowing = true;
        try {
          const { showInFileManager } = await import('./file-manager.ts');
          await showInFileManager(path);
        } finally {
          isShowing = false;
        }
        return reply.status(204).send();
      },
    });

    app.route({
      method: ['GET', 'HEAD'],
      url: '/api/v1/contents/:sha1/data/*',
      schema: {
        operationId: 'getFileData',
        summary:
          'Get a file by its path inside the content. If it is incomplete, the reply waits for missing parts, which are downloaded first. An edited file comes as it is on the disk. Supports Range',
        params: ContentParamsSchema.extend({ '*': z.string() }),
        querystring: z.object({
          save: z.string().optional().meta({ description: 'If present, browsers save the file instead of showing it' }),
        }),
      },
      handler: async ({ params: { sha1, '*': path }, query: { save }, headers, method }, reply) => {
        const content = await readableContent(peer, service, versionWithFiles(peer, sha1));
        const itemFiles = content.layout && (await content.itemFiles());
        const onDisk = await itemFiles?.fromDisk(path).catch(refuse);
        const file = onDisk ?? content.file(path);
        const length = file.size;
        const tag = `"${file.tag}"`;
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
