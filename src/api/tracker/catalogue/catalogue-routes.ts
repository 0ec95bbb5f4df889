import type { FastifyRequest } from 'fastify';
import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { type CountedEntry, MAX_TORRENT_BYTES } from '../../../tracker/base/catalogue.ts';
import type { Tracker } from '../../../tracker/tracker.ts';
import { statedUrlOf } from '../../announce-urls.ts';
import { ApiError } from '../../api-errors.ts';
import {
  ChangeQuerySchema,
  PublishedSchema,
  RetiredSchema,
  StatedUrlsSchema,
  type Torrent,
  TorrentSchema,
  TorrentsQuerySchema,
  TorrentsSchema,
  WaitedSchema,
} from '../../catalogue-schemas.ts';
import { ErrorSchema, Sha1ParamsSchema } from '../../schemas.ts';
import { PASSKEY } from '../../torrent-command.ts';
import type { Guard } from '../access/guard.ts';
import type { ClusterLinks } from './cluster-links.ts';

const TORRENT_TYPE = 'application/x-bittorrent';
const REFUSALS = { 400: ErrorSchema, 409: ErrorSchema, 503: ErrorSchema };
const ANY_ONE = { sort: 'publishedAt', offset: 0, limit: 1 } as const;
const tags = ['catalogue'];

/** The operator's routes for the catalogue. */
export function catalogueRoutes(tracker: Tracker, links: ClusterLinks, guard: Guard): FastifyPluginAsyncZod {
  const { catalogue } = tracker;
  const behind = async (isWaiting: boolean) => (isWaiting ? await catalogue.waitForInstances() : []);

  function torrentJson(entry: CountedEntry, request: FastifyRequest): Torrent {
    const own = links.of(PASSKEY);
    const folder = links.folders.at(0) ?? links.folderFor(request, true);
    const url = own.withQuery(`${folder}${entry.sha1}.torrent`);
    return { ...entry, webSeeds: [...entry.webSeeds], magnet: own.magnetOf(entry), url };
  }

  async function torrentOf(sha1: string, request: FastifyRequest): Promise<Torrent> {
    const entry = await catalogue.entry(sha1);
    guard.check(request);
    if (entry === undefined) throw new ApiError(404, 'NOT_FOUND', `${sha1} has never been published`);
    return torrentJson(entry, request);
  }

  return async (app) => {
    app.addContentTypeParser(TORRENT_TYPE, { parseAs: 'buffer' }, (_request, body, done) => done(null, body));

    app.route({
      method: 'GET',
      url: '/api/v1/torrents',
      schema: {
        operationId: 'listTorrents',
        tags,
        summary: 'List the published torrents',
        querystring: TorrentsQuerySchema,
        response: { 200: TorrentsSchema, 400: ErrorSchema, 503: ErrorSchema },
      },
      handler: async (request) => {
        // Each content's page asks, and most are not published. Those must not make large tables write.
        const matches = await catalogue.list({ ...request.query, ...ANY_ONE });
        if (matches.entries.length > 0) await catalogue.updateCounts();
        const { entries, total } = await catalogue.list(request.query);
        guard.check(request);
        return { torrents: entries.map((entry) => torrentJson(entry, request)), total };
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/torrents/:sha1',
      schema: {
        operationId: 'getTorrent',
        tags,
        summary: 'Get a published or retired torrent',
        params: Sha1ParamsSchema,
        response: { 200: TorrentSchema, 400: ErrorSchema, 404: ErrorSchema, 503: ErrorSchema },
      },
      handler: async (request) => {
        await torrentOf(request.params.sha1, request);
        await catalogue.updateCounts();
        return await torrentOf(request.params.sha1, request);
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/torrents',
      bodyLimit: MAX_TORRENT_BYTES,
      schema: {
        operationId: 'publishTorrent',
        tags,
        summary: 'Store a torrent file, admit it, and serve it at every instance',
        description: `The body is a torrent file of up to ${formatBytes(MAX_TORRENT_BYTES)}, as ${TORRENT_TYPE}. Repeating it is harmless.`,
        querystring: ChangeQuerySchema,
        response: { 200: PublishedSchema, 413: ErrorSchema, 415: ErrorSchema, ...REFUSALS },
      },
      onRequest: async ({ headers }) => {
        if (headers['content-type'] !== TORRENT_TYPE) {
          throw new ApiError(
            415,
            'UNSUPPORTED_MEDIA_TYPE',
            `send the file with the header Content-Type: ${TORRENT_TYPE}`,
          );
        }
        if (Number(headers['content-length']) > MAX_TORRENT_BYTES) {
          const limit = formatBytes(MAX_TORRENT_BYTES);
          throw new ApiError(413, 'PAYLOAD_TOO_LARGE', `a torrent file may have ${limit}; make it with larger pieces`);
        }
      },
      handler: async (request) => {
        const { prepareTorrent } = await import('./prepare-torrent.ts');
        const preparation = { isPrivate: tracker.isPrivate, isOwn: links.ownTest() };
        const { torrent, file, warnings } = prepareTorrent((request.body as Buffer) ?? Buffer.alloc(0), preparation);
        const outcome = await catalogue.publish(torrent, file);
        const late = await behind(request.query.wait);
        return { outcome, torrent: await torrentOf(torrent.sha1, request), warnings, behind: late };
      },
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/torrents/:sha1',
      schema: {
        operationId: 'retireTorrent',
        tags,
        summary: 'End the publishing of a torrent, and keep its counts',
        params: Sha1ParamsSchema,
        querystring: ChangeQuerySchema,
        response: { 200: RetiredSchema, 404: ErrorSchema, ...REFUSALS },
      },
      handler: async (request) => {
        const { sha1 } = request.params;
        await catalogue.retire(sha1);
        const torrent = await torrentOf(sha1, request);
        return { torrent, behind: await behind(request.query.wait) };
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/torrents/wait',
      schema: {
        operationId: 'waitForInstances',
        tags,
        summary: 'Wait until every living instance has all changes of the catalogue so far',
        response: { 200: WaitedSchema, 503: ErrorSchema },
      },
      handler: async () => {
        await tracker.readBarrier();
        return { behind: await behind(true) };
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/announce-urls',
      schema: {
        operationId: 'getAnnounceUrls',
        tags,
        summary: 'Get the announce URLs that the operator has stated',
        response: { 200: StatedUrlsSchema },
      },
      handler: async () => ({ urls: [...catalogue.state.announceUrls] }),
    });

    app.route({
      method: 'PUT',
      url: '/api/v1/announce-urls',
      schema: {
        operationId: 'setAnnounceUrls',
        tags,
        summary: 'State the URLs of a proxy or a floating address, for the whole cluster',
        body: StatedUrlsSchema,
        response: { 200: StatedUrlsSchema, ...REFUSALS },
      },
      handler: async ({ body }) => {
        const urls = [...new Set(body.urls.map(checkedUrl))];
        await catalogue.setAnnounceUrls(urls);
        await behind(true);
        return { urls };
      },
    });
  };
}

function checkedUrl(text: string, index: number): string {
  const url = statedUrlOf(text);
  if (url !== undefined) return url;
  const examples = 'https://tracker.example.org/announce or udp://tracker.example.org:6969/announce';
  throw new ApiError(400, 'BAD_REQUEST', `URL ${index + 1} must be like ${examples}, without a passkey or a query`);
}
