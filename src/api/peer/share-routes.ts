import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import type { FastifyReply } from 'fastify';
import type { FastifyPluginAsyncZod, ZodTypeProvider } from 'fastify-type-provider-zod';
import { z } from 'zod';
import type { PeerService } from '../../sharing/items/service/peer-service.ts';
import { ApiError } from '../api-errors.ts';
import { ErrorSchema } from '../schemas.ts';
import {
  FolderFileQuerySchema,
  FolderQuerySchema,
  FolderSchema,
  FolderUploadParamsSchema,
  ShareDetailsSchema,
  ShareParamsSchema,
  SharePathSchema,
  ShareSchema,
  SharesSchema,
  ShareUploadedSchema,
  UploadQuerySchema,
} from './peer-schemas.ts';

/** Routes for sharing: paths on this machine, entries of a folder that the pages may browse, and uploads. */
export function shareRoutes(service: PeerService): FastifyPluginAsyncZod {
  const { shares } = service;
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/shares',
      schema: {
        operationId: 'listShares',
        summary: 'List the shares requested since the peer started, with their progress',
        response: { 200: SharesSchema },
      },
      handler: async () => ({ shares: [...shares.all] }),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/shares',
      schema: {
        operationId: 'sharePath',
        summary:
          'Share a file or folder, or send it privately. It is hashed first; the list of shares and the events show the progress',
        body: SharePathSchema,
        response: { 202: ShareSchema, 400: ErrorSchema, 403: ErrorSchema, 404: ErrorSchema, 429: ErrorSchema },
      },
      handler: async ({ body }, reply) => {
        const path = 'entry' in body ? await service.browsed.resolve(body.entry) : await service.toShare(body.path);
        if (body.followLinks) service.requireFreeLinks();
        return reply.status(202).send(shares.begin(path, body));
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/shares/:id',
      schema: {
        operationId: 'getShare',
        summary: 'Get the progress of one share and, once it is done, its magnet link',
        params: ShareParamsSchema,
        response: { 200: ShareDetailsSchema, 400: ErrorSchema, 404: ErrorSchema },
      },
      handler: async ({ params: { id } }) => shares.find(id),
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/shares/:id',
      schema: {
        operationId: 'removeShare',
        summary:
          'Cancel a share that is not done yet, and remove it from the list. Contents that are already shared stay shared',
        params: ShareParamsSchema,
        response: { 204: z.void(), 400: ErrorSchema, 404: ErrorSchema },
      },
      handler: async ({ params: { id } }, reply) => {
        shares.remove(id);
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/shares/:id/cancel',
      schema: {
        operationId: 'cancelShare',
        summary:
          'Cancel a share, and wait until it has ended. If its state is then `done`, it is shared, and stays listed',
        params: ShareParamsSchema,
        response: { 200: ShareSchema, 400: ErrorSchema, 404: ErrorSchema },
      },
      handler: async ({ params: { id } }) => await shares.cancel(id),
    });

    app.route({
      method: 'GET',
      url: '/api/v1/folder',
      schema: {
        operationId: 'listFolder',
        summary: 'List a folder in which the user can choose what to share',
        querystring: FolderQuerySchema,
        response: { 200: FolderSchema, 403: ErrorSchema, 404: ErrorSchema },
      },
      handler: async ({ query: { path } }) => await service.browsed.list(path),
    });

    await app.register(async (uploads) => {
      // The body arrives as a stream, so even large files need little memory.
      uploads.addContentTypeParser('application/octet-stream', (_request, body, done) => done(null, body));
      uploads.withTypeProvider<ZodTypeProvider>().route({
        method: 'POST',
        url: '/api/v1/uploads',
        schema: {
          operationId: 'upload',
          summary: 'Upload a file and share it. The body is the file (application/octet-stream, with Content-Length)',
          querystring: UploadQuerySchema,
          response: { 202: ShareSchema, 400: ErrorSchema, 411: ErrorSchema, 429: ErrorSchema, 507: ErrorSchema },
        },
        handler: async ({ query: { name, answerTo, ...choices }, headers, body }, reply) => {
          const sent = { ...choices, answeredItem: service.answeredItem(answerTo) };
          const share = await receiving(reply, () => shares.receive(name, sizeOf(headers), body as Readable, sent));
          return reply.status(202).send(share);
        },
      });
      uploads.withTypeProvider<ZodTypeProvider>().route({
        method: 'POST',
        url: '/api/v1/folder-uploads/:id/files',
        schema: {
          operationId: 'uploadInto',
          summary: 'Upload a file of a folder. `shareUploaded` then shares the folder',
          params: FolderUploadParamsSchema,
          querystring: FolderFileQuerySchema,
          response: { 204: z.void(), 400: ErrorSchema, 411: ErrorSchema, 429: ErrorSchema, 507: ErrorSchema },
        },
        handler: async ({ params: { id }, query: { path }, headers, body }, reply) => {
          await receiving(reply, () => shares.receiveInto(id, path.split('/'), sizeOf(headers), body as Readable));
          return reply.status(204).send();
        },
      });
    });

    app.route({
      method: 'POST',
      url: '/api/v1/folder-uploads/:id/share',
      schema: {
        operationId: 'shareUploaded',
        summary: 'Share a folder whose files were uploaded',
        params: FolderUploadParamsSchema,
        body: ShareUploadedSchema,
        response: { 202: ShareSchema, 400: ErrorSchema, 404: ErrorSchema, 409: ErrorSchema, 429: ErrorSchema },
      },
      handler: async ({ params: { id }, body: { name, answerTo, ...choices } }, reply) => {
        const sent = { ...choices, answeredItem: service.answeredItem(answerTo) };
        return reply.status(202).send(await shares.shareFolder(id, name, sent));
      },
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/folder-uploads/:id',
      schema: {
        operationId: 'discardUploaded',
        summary: 'Delete the uploaded files of a folder that is not shared yet',
        params: FolderUploadParamsSchema,
        response: { 204: z.void() },
      },
      handler: async ({ params: { id } }, reply) => {
        await shares.discardFolder(id);
        return reply.status(204).send();
      },
    });
  };
}

/** Returns the size of an upload in bytes. @throws {ApiError} LENGTH_REQUIRED */
function sizeOf(headers: IncomingHttpHeaders): number {
  const size = Number(headers['content-length'] ?? Number.NaN);
  if (Number.isSafeInteger(size)) return size;
  throw new ApiError(411, 'LENGTH_REQUIRED', 'an upload must send its size in the Content-Length header');
}

/** Receives a file. If that fails, closes the connection instead of reading the rest of the file. */
async function receiving<Result>(reply: FastifyReply, receive: () => Promise<Result>): Promise<Result> {
  try {
    return await receive();
  } catch (error) {
    reply.header('connection', 'close');
    throw error;
  }
}
