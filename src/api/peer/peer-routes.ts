// Routes for the contents of the peer, and for its rate limits.

import { join } from 'node:path';
import type { FastifyRequest } from 'fastify';
import type { FastifyPluginAsyncZod, ZodTypeProvider } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { MAX_METAINFO_BYTES } from '../../bittorrent/metainfo.ts';
import { pathOf } from '../../sharing/base/listed-entries.ts';
import type { ContentStatus } from '../../sharing/base/peer-control.ts';
import { isDigestPath } from '../../sharing/items/get/digest-text.ts';
import { isTorrentPath, isWebUrl } from '../../sharing/items/get/torrent-path.ts';
import type { LocalContent } from '../../sharing/items/local-content.ts';
import type { LocalPeer } from '../../sharing/items/local-peer.ts';
import type { PeerService } from '../../sharing/items/service/peer-service.ts';
import { awaitedId } from '../../sharing/items/status/completion.ts';
import { ApiError } from '../api-errors.ts';
import { ErrorSchema } from '../schemas.ts';
import { RemoveQuerySchema } from './file-schemas.ts';
import { isOwnProgram, isOwnUser } from './peer-access.ts';
import { refuse } from './peer-errors.ts';
import {
  AddContentQuerySchema,
  AddContentSchema,
  AddedContentSchema,
  AddTorrentQuerySchema,
  ContentParamsSchema,
  PeerContentSchema,
  PeerContentsSchema,
  RatesChangeSchema,
  RatesSchema,
  ResumeSchema,
} from './peer-schemas.ts';

/** Content types of a torrent file: the proper one, and the one that browsers use for unknown files. */
const TORRENT_TYPES = ['application/x-bittorrent', 'application/octet-stream'];
const REFUSED = { 403: ErrorSchema, 404: ErrorSchema };
const DONE = { 204: z.void(), ...REFUSED };

export function peerRoutes(peer: LocalPeer, service: PeerService): FastifyPluginAsyncZod {
  const { folders } = service;
  const targetOf = async (folder: string | undefined, request: FastifyRequest) =>
    folder === undefined ? undefined : await folders.toWrite(folder, () => isOwnProgram(request));

  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/contents',
      schema: {
        operationId: 'listContents',
        summary: 'List the contents that this peer shares or downloads',
        response: { 200: PeerContentsSchema },
      },
      handler: async () => ({ contents: await peer.list() }),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/contents',
      schema: {
        operationId: 'addContent',
        summary:
          'Download a content; if the peer has it already, this changes nothing but adds `files` to its wanted files',
        querystring: AddContentQuerySchema,
        body: AddContentSchema,
        response: { 201: AddedContentSchema, 400: ErrorSchema, ...REFUSED, 422: ErrorSchema, 503: ErrorSchema },
      },
      handler: async (request, reply) => {
        const { content: text, ...options } = request.body;
        const folder = await targetOf(options.folder, request);
        const what =
          isTorrentPath(text) && !options.previous
            ? await folders.toReadTorrent(text, () => isOwnProgram(request))
            : text;
        const sha256 =
          options.sha256 !== undefined && isDigestPath(options.sha256)
            ? await folders.toRead(options.sha256, 'sha256, unless it has 64 hexadecimal digits or is a URL,')
            : options.sha256;
        const how = {
          folder,
          sha256,
          isStrict: request.query.strict,
          isUnattended: true,
          isConfined: !(await isOwnUser(request)),
        };
        // A web server may be slow to send a torrent or a list, and the files of another torrent may be hashed first.
        if (isWebUrl(text) || isTorrentPath(text)) reply.raw.setTimeout(0);
        const download = await peer.get(what, { ...options, ...how }).catch(refuse);
        const status = await peer.status(awaitedId(download, options.follow));
        return reply.status(201).send(withWarnings(status, download.warnings));
      },
    });

    await app.register(async (torrents) => {
      for (const type of TORRENT_TYPES) {
        const limits = { parseAs: 'buffer', bodyLimit: MAX_METAINFO_BYTES } as const;
        torrents.addContentTypeParser(type, limits, (_request, body, done) => done(null, body));
      }
      torrents.withTypeProvider<ZodTypeProvider>().route({
        method: 'POST',
        url: '/api/v1/torrents',
        schema: {
          operationId: 'addTorrent',
          summary: `Download the content of a torrent file, sent as the body with the type ${TORRENT_TYPES.join(' or ')}`,
          querystring: AddTorrentQuerySchema,
          response: { 201: AddedContentSchema, 400: ErrorSchema, 403: ErrorSchema, 422: ErrorSchema },
        },
        handler: async (request, reply) => {
          const { body, query } = request;
          const folder = await targetOf(query.folder, request);
          if (!Buffer.isBuffer(body)) throw new ApiError(400, 'BAD_REQUEST', 'the body must be a torrent file');
          const { sha1, warnings } = await peer
            .get({ bytes: body, called: 'the request body' }, { ...query, folder })
            .catch(refuse);
          return reply.status(201).send(withWarnings(await peer.status(sha1), warnings));
        },
      });
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1',
      schema: {
        operationId: 'getContent',
        summary: 'Get one content',
        params: ContentParamsSchema,
        response: { 200: PeerContentSchema, 404: ErrorSchema },
      },
      handler: async ({ params: { sha1 } }) => await peer.status(sha1),
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/contents/:sha1',
      schema: {
        operationId: 'removeContent',
        summary: 'Remove a content from the peer; its files stay on disk, unless you ask to delete them',
        params: ContentParamsSchema,
        querystring: RemoveQuerySchema,
        response: { ...DONE, 400: ErrorSchema, 422: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, query: { deleteFiles, planId } }, reply) => {
        await peer.remove(sha1, { deleteFiles, planId }).catch(refuse);
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/contents/:sha1/preview',
      schema: {
        operationId: 'dropPreview',
        summary: 'Remove a content that was added with `preview`, unless its download has begun',
        params: ContentParamsSchema,
        response: { 204: z.void(), 403: ErrorSchema },
      },
      handler: async ({ params: { sha1 } }, reply) => {
        if (service.isPreview(sha1)) await peer.remove(sha1).catch(refuse);
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/contents/:sha1/pause',
      schema: {
        operationId: 'pauseContent',
        summary: 'Pause a content until it is resumed, even if the peer restarts',
        params: ContentParamsSchema,
        response: DONE,
      },
      handler: async ({ params: { sha1 } }, reply) => {
        await peer.pause(sha1);
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/contents/:sha1/resume',
      schema: {
        operationId: 'resumeContent',
        summary: 'Resume a content that the user or an error has paused, and offer it in the present network too',
        params: ContentParamsSchema,
        body: ResumeSchema,
        response: { ...DONE, 400: ErrorSchema, 422: ErrorSchema },
      },
      handler: async (request, reply) => {
        const { sha1 } = request.params;
        const { body } = request;
        await folders.toRead(pathOf(await peer.status(sha1)));
        // The reply waits until changed files are hashed again, however long that takes.
        reply.raw.setTimeout(0);
        await peer.resume(sha1, { ...body, folder: await targetOf(body?.folder, request) }).catch(refuse);
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/contents/:sha1/recheck',
      schema: {
        operationId: 'recheckContent',
        summary: 'Check the files on disk again; the state is `checking` until this is finished',
        params: ContentParamsSchema,
        response: { 202: PeerContentSchema, ...REFUSED, 409: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, log }, reply) => {
        const content = await readableContent(peer, service, sha1);
        content.recheck().catch((error: Error) => log.error({ err: error, sha1 }, 're-check failed'));
        return reply.status(202).send(content.status);
      },
    });

    app.route({
      method: 'PUT',
      url: '/api/v1/rates',
      schema: {
        operationId: 'setRates',
        summary: 'Save and use the rate limits for all contents together; omitted limits do not change',
        body: RatesChangeSchema,
        response: { 200: RatesSchema, 400: ErrorSchema, 422: ErrorSchema },
      },
      handler: async ({ body }) => {
        await service.setRates(body).catch(refuse);
        return service.status.rates;
      },
    });
  };
}

function withWarnings(status: ContentStatus, warnings: readonly string[]): ContentStatus & { warnings?: string[] } {
  return { ...status, ...(warnings.length > 0 && { warnings: [...warnings] }) };
}

/**
 * Returns a content whose files may be read. It may be from an earlier run with another share folder.
 * @throws {PeerError} NOT_FOUND, NOT_ALLOWED
 */
export async function readableContent(peer: LocalPeer, { folders }: PeerService, sha1: string): Promise<LocalContent> {
  const content = peer.content(sha1);
  const { folder, savedAs, name } = content.status;
  await folders.toRead(join(folder, savedAs ?? name ?? ''));
  return content;
}

/** Resolves an ID for a request about files. Until an update knows its own, those of the present version count. */
export function versionWithFiles(peer: LocalPeer, id: string): string {
  return peer.sha1sOf(id).find((sha1) => peer.has(sha1) && peer.content(sha1).layout) ?? id;
}
