import { hash } from 'node:crypto';
import type { OutgoingHttpHeaders } from 'node:http';
import { pipeline } from 'node:stream';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { LRUCache } from 'lru-cache';
import type { CatalogueChanges } from '../../../bittorrent/catalogue-changes.ts';
import type { CatalogueQuery } from '../../../tracker/base/catalogue.ts';
import type { Tracker } from '../../../tracker/tracker.ts';
import { ApiError } from '../../api-errors.ts';
import type { Guard } from '../access/guard.ts';
import type { ClusterLinks, Links } from './cluster-links.ts';
import { CONTENT_SECURITY_POLICY, passkeyPage, torrentsPage } from './public-page.ts';
import { rssFeed } from './rss-feed.ts';
import { TorrentFiles } from './torrent-files.ts';

const PAGE_SIZE = 50;
const FEED_SIZE = 100;
const CHANGES_SIZE = 1_000;
/** The page shows counts, which change without the catalogue. */
const PAGE_FRESH_MS = 1_000;
const CACHE_BYTES = 2 << 20;
const NEWEST = { state: 'published', isServed: true, sort: 'publishedAt', order: 'desc' } as const;
const HTML = 'text/html; charset=utf-8';

interface Text {
  readonly body: Buffer;
  readonly etag: string;
}

/** Answers the public. A crowd asks for the same few things, so each is made once. */
export class PublicCatalogue {
  readonly #tracker: Tracker;
  readonly #links: ClusterLinks;
  readonly #guard: Guard;
  readonly #files: TorrentFiles;
  readonly #texts = new LRUCache<string, Text, () => Promise<string>>({
    maxSize: CACHE_BYTES,
    sizeCalculation: ({ body }, key) => body.length + key.length,
    ignoreFetchAbort: true,
    fetchMethod: async (_key, _stale, { context: make }) => {
      const body = Buffer.from(await make());
      return { body, etag: `"${hash('sha1', body, 'base64url')}"` };
    },
  });

  constructor(tracker: Tracker, links: ClusterLinks, guard: Guard) {
    this.#tracker = tracker;
    this.#links = links;
    this.#guard = guard;
    this.#files = new TorrentFiles(tracker.catalogue);
  }

  async page(request: FastifyRequest, reply: FastifyReply, query: { passkey: string; search: string; page: number }) {
    const { passkey, search, page } = query;
    reply.header('content-security-policy', CONTENT_SECURITY_POLICY);
    const listed: CatalogueQuery = { ...NEWEST, search, offset: (page - 1) * PAGE_SIZE, limit: PAGE_SIZE };
    const make = async (links: Links) => {
      const { entries, total } = await this.#tracker.catalogue.list(listed);
      return torrentsPage({ entries, total, search, page, pages: Math.ceil(total / PAGE_SIZE), links });
    };
    try {
      const text = await this.#admitted(passkey, (links) => this.#text(request.url, () => make(links), PAGE_FRESH_MS));
      return send(request, reply, HTML, text);
    } catch (error) {
      if (!(error instanceof ApiError && error.statusCode === 401)) throw error;
      reply.header('referrer-policy', 'no-referrer');
      return reply
        .status(401)
        .type(HTML)
        .send(passkeyPage(passkey === '' ? undefined : error.message));
    }
  }

  async feed(request: FastifyRequest, reply: FastifyReply, passkey: string): Promise<FastifyReply> {
    const folder = this.#links.folderFor(request, this.#guard.callerOf(request).origin.isDirect);
    const make = async (links: Links) => {
      const { entries } = await this.#tracker.catalogue.list({ ...NEWEST, offset: 0, limit: FEED_SIZE });
      return rssFeed(entries, links, folder);
    };
    const text = await this.#admitted(passkey, (links) => this.#text(`${folder} ${links.passkey}`, () => make(links)));
    return send(request, reply, 'application/rss+xml; charset=utf-8', text);
  }

  async changes(request: FastifyRequest, reply: FastifyReply, query: { passkey: string; after: string }) {
    const make = async (links: Links) => JSON.stringify(await this.#changesAfter(query.after, links));
    const text = await this.#admitted(query.passkey, (links) => this.#text(request.url, () => make(links)));
    return send(request, reply, 'application/json; charset=utf-8', text);
  }

  async file(request: FastifyRequest, reply: FastifyReply, name: string, passkey: string): Promise<FastifyReply> {
    const sha1 = /^([0-9a-f]{40})\.torrent$/i.exec(name)?.[1].toLowerCase();
    const file = await this.#admitted(passkey, async (links) => sha1 && (await this.#files.open(sha1, links)));
    if (!file) throw new ApiError(404, 'NOT_FOUND', 'no such torrent is published; /torrents/ lists those that are');
    if (isUnchanged(request, reply, file.etag)) return reply.status(304).send();
    reply.type('application/x-bittorrent');
    reply.header('content-disposition', file.disposition);
    reply.header('content-length', file.bytes);
    // Fastify would need one buffer, and copying the file costs as much as sending it.
    const { raw } = reply.hijack();
    raw.writeHead(200, reply.getHeaders() as OutgoingHttpHeaders).cork();
    for (const bytes of file.start) raw.write(bytes);
    raw.uncork();
    if (file.rest === undefined || request.method === 'HEAD') raw.end();
    // After a failure the connection closes, so the visitor sees that the file is too short.
    else pipeline(file.rest, raw, () => {});
    return reply;
  }

  async #changesAfter(cursor: string, links: Links): Promise<CatalogueChanges> {
    // A restored cluster has another ID, and may reuse the revisions of changes that it has lost.
    const cluster = hash('sha256', this.#tracker.status().clusterId ?? '').slice(0, 12);
    const [, ofCluster, revision] = /^(\w+)-(\d{1,15})$/.exec(cursor) ?? [];
    const after = ofCluster === cluster ? Number(revision) : 0;
    const changes = await this.#tracker.catalogue.changes(after, CHANGES_SIZE);
    return {
      changes: changes.map(({ sha1, isRetired }) => ({ sha1, isRetired })),
      cursor: `${cluster}-${changes.at(-1)?.revision ?? after}`,
      hasMore: changes.length === CHANGES_SIZE,
      isReset: cursor !== '' && ofCluster !== cluster,
      urls: this.#links.folders.map((folder) => links.withQuery(`${folder}changes.json`)),
    };
  }

  /** Does the work only for a user of the tracker. @throws {ApiError} UNAUTHORIZED or REPLACED */
  async #admitted<Result>(passkey: string, work: (links: Links) => Promise<Result>): Promise<Result> {
    const tracker = this.#tracker;
    const obstacle = this.#links.obstacle;
    if (obstacle !== undefined) throw new ApiError(503, obstacle.code, obstacle.message);
    const { isPrivate } = tracker;
    const refusal = isPrivate ? await tracker.catalogue.judgePasskey(passkey) : undefined;
    if (refusal !== undefined) {
      throw new ApiError(
        401,
        'UNAUTHORIZED',
        passkey === '' ? 'this tracker is private; add ?passkey=YOUR-KEY' : refusal,
      );
    }
    const result = await work(this.#links.of(passkey));
    // An instance that catches up may learn only now that the tracker is private.
    return tracker.isPrivate && !isPrivate ? await this.#admitted(passkey, work) : result;
  }

  #text(key: string, make: () => Promise<string>, ttl = 0): Promise<Text> {
    return this.#texts.forceFetch(`${this.#links.version} ${key}`, { context: make, ttl });
  }
}

function send(request: FastifyRequest, reply: FastifyReply, type: string, { body, etag }: Text): FastifyReply {
  return isUnchanged(request, reply, etag) ? reply.status(304).send() : reply.type(type).send(body);
}

/** Also sets the headers for caches. */
function isUnchanged(request: FastifyRequest, reply: FastifyReply, etag: string): boolean {
  // The URL may have a passkey.
  reply.headers({ etag, 'cache-control': 'private, no-cache', 'referrer-policy': 'no-referrer' });
  return request.headers['if-none-match']?.includes(etag) ?? false;
}
