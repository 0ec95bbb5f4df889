import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import type { AllowedFolders } from '../../sharing/items/service/allowed-folders.ts';
import { ErrorSchema } from '../schemas.ts';
import { DownloadFolderQuerySchema, DownloadFolderSchema } from './file-schemas.ts';

/** Lets the user choose a folder for a download. Only the download folders and those inside them can be listed. */
export function downloadFolderRoutes(allowed: AllowedFolders): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/download-folder',
      schema: {
        operationId: 'getDownloadFolder',
        summary: 'List the folders inside a download folder, and the free space there',
        querystring: DownloadFolderQuerySchema,
        response: { 200: DownloadFolderSchema, 400: ErrorSchema, 403: ErrorSchema },
      },
      handler: async ({ query: { path } }) => await allowed.list(path),
    });
  };
}
