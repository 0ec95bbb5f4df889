// Routes for the details of one content: its pieces, peers and files.

import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import type { LocalPeer } from '../../sharing/items/local-peer.ts';
import { ErrorSchema } from '../schemas.ts';
import { ChunksQuerySchema, ChunksSchema } from './chunk-schemas.ts';
import { tellContent } from './content-events.ts';
import type { EventStreams } from './event-stream.ts';
import {
  ChooseFilesSchema,
  ContentFolderQuerySchema,
  ContentFolderSchema,
  DeletableFilesSchema,
  DeletableQuerySchema,
  FilesQuerySchema,
  FilesSchema,
} from './file-schemas.ts';
import { refuse } from './peer-errors.ts';
import { versionWithFiles } from './peer-routes.ts';
import {
  ContentParamsSchema,
  ItemLimitsSchema,
  PeerContentSchema,
  PeersSchema,
  PiecesSchema,
  StallQuerySchema,
  StallReplySchema,
} from './peer-schemas.ts';

export function contentRoutes(peer: LocalPeer, streams: EventStreams): FastifyPluginAsyncZod {
  // A client learns of a new version only after the peer has replaced the old one, and may ask in between.
  const present = (sha1: string) => peer.present(sha1);
  const filesOf = async (sha1: string) => (await present(sha1)).itemFiles();
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/pieces',
      schema: {
        operationId: 'getPieces',
        summary: 'Get the pieces that the peer has',
        params: ContentParamsSchema,
        response: { 200: PiecesSchema, 404: ErrorSchema, 409: ErrorSchema },
      },
      handler: async ({ params: { sha1 } }) => {
        const { have, ...layout } = (await present(sha1)).pieces();
        return { ...layout, have: Buffer.from(have).toString('base64') };
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/chunks',
      schema: {
        operationId: 'getChunks',
        summary: "List the content's rows of the table CHUNK in peer.db, by ascending offset",
        params: ContentParamsSchema,
        querystring: ChunksQuerySchema,
        response: { 200: ChunksSchema, 400: ErrorSchema, 404: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, query: { after, limit } }) => await peer.chunkPage(sha1, limit, after),
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/peers',
      schema: {
        operationId: 'getPeers',
        summary: 'List the connected peers',
        params: ContentParamsSchema,
        response: { 200: PeersSchema, 404: ErrorSchema },
      },
      handler: async ({ params: { sha1 } }) => ({ peers: (await present(sha1)).peers }),
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/stall',
      schema: {
        operationId: 'getStall',
        summary:
          'Get the reason if there was no progress for a given time. The content itself has it after ten seconds',
        params: ContentParamsSchema,
        querystring: StallQuerySchema,
        response: { 200: StallReplySchema, 400: ErrorSchema, 404: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, query: { afterMs } }) => ({ stall: await peer.stallAfter(sha1, afterMs) }),
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/files',
      schema: {
        operationId: 'getFiles',
        summary: 'List the files and how much of each is complete',
        params: ContentParamsSchema,
        querystring: FilesQuerySchema,
        response: { 200: FilesSchema, 400: ErrorSchema, 404: ErrorSchema, 409: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, query: { after, limit } }) => {
        if (!peer.isOnlyFile(sha1)) return await (await filesOf(sha1)).list(after, limit);
        return { files: (await peer.files(sha1)).slice(after), total: 1, next: null };
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/folder',
      schema: {
        operationId: 'getContentFolder',
        summary: 'List a folder inside the content, and how much of each entry is wanted and complete',
        params: ContentParamsSchema,
        querystring: ContentFolderQuerySchema,
        response: { 200: ContentFolderSchema, 400: ErrorSchema, 404: ErrorSchema, 409: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, query: { path, after, limit } }) => {
        const itemFiles = await filesOf(versionWithFiles(peer, sha1));
        return await itemFiles.folder(path, after, limit).catch(refuse);
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/contents/:sha1/choose',
      schema: {
        operationId: 'chooseFiles',
        summary: 'Choose which files to download, before or during the download',
        params: ContentParamsSchema,
        body: ChooseFilesSchema,
        response: { 200: PeerContentSchema, 400: ErrorSchema, 404: ErrorSchema, 409: ErrorSchema, 422: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, body: { paths, isWanted } }) => {
        await peer.choose(sha1, paths, isWanted).catch(refuse);
        return await peer.status(sha1);
      },
    });

    app.route({
      method: 'PUT',
      url: '/api/v1/contents/:sha1/seeding-limits',
      schema: {
        operationId: 'setContentLimits',
        summary: "Set when a content stops seeding, in place of the peer's limits",
        params: ContentParamsSchema,
        body: ItemLimitsSchema,
        response: { 200: PeerContentSchema, 400: ErrorSchema, 404: ErrorSchema, 422: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, body }) => {
        await peer.setSeedingLimits(sha1, body).catch(refuse);
        return await peer.status(sha1);
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/deletable',
      schema: {
        operationId: 'getDeletableFiles',
        summary: 'List the files that `removeContent` deletes with `deleteFiles`, and those that stay',
        params: ContentParamsSchema,
        querystring: DeletableQuerySchema,
        response: { 200: DeletableFilesSchema, 400: ErrorSchema, 404: ErrorSchema, 422: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, query: { limit } }) => {
        const { id, folder, deleted, kept } = await peer.planRemoval(sha1).catch(refuse);
        return {
          id,
          folder,
          files: deleted.slice(0, limit),
          total: deleted.length,
          bytes: deleted.reduce((sum, { size }) => sum + size, 0),
          kept: kept.slice(0, limit),
          keptTotal: kept.length,
        };
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/torrent',
      schema: { operationId: 'getTorrent', summary: 'Get the torrent file', params: ContentParamsSchema },
      handler: async ({ params: { sha1 } }, reply) => {
        const torrent = Buffer.from(await peer.torrent(sha1));
        return reply.type('application/x-bittorrent').send(torrent);
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/events',
      exposeHeadRoute: false,
      schema: {
        operationId: 'listenToContent',
        summary:
          'Server-sent events: first a `snapshot` of the pieces and peers, then `changes`, and finally `removed`',
        params: ContentParamsSchema,
      },
      handler: async ({ params: { sha1 } }, reply) => {
        tellContent(await present(sha1), streams.open(reply.raw));
        reply.hijack();
      },
    });
  };
}
