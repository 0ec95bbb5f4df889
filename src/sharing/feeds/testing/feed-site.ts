import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { type CatalogueChange, CHANGES_RELATION } from '../../../bittorrent/catalogue-changes.ts';

export const PASSKEY = '0123456789abcdef0123456789abcdef';
const PAGE = 2;

export function rss(items: string, channel = ''): string {
  const head = '<rss version="2.0" xmlns:atom="http://www.w3.org/2005/Atom"><channel><title>Test</title>';
  return `${head}${channel}${items}</channel></rss>`;
}

/** What the instances of a made-up cluster have in common. */
export class TestCatalogue {
  readonly torrents = new Map<string, Uint8Array>();
  readonly urls: string[] = [];
  changes: CatalogueChange[] = [];

  publish({ sha1, torrent }: { sha1: string; torrent: Uint8Array }): void {
    this.torrents.set(sha1, torrent);
    this.changes.push({ sha1, isRetired: false });
  }

  retire({ sha1 }: { sha1: string }): void {
    this.changes.push({ sha1, isRetired: true });
  }

  /** Returns undefined if it has no such URL. */
  bodyOf({ pathname, searchParams }: URL): string | Uint8Array | undefined {
    const { changes: all, torrents, urls } = this;
    const link = `<atom:link rel="${CHANGES_RELATION}" href="changes.json?passkey=${PASSKEY}"/>`;
    if (pathname === '/torrents/feed.xml') return rss('', link);
    if (pathname !== '/torrents/changes.json') return torrents.get(pathname.replace(/^\/torrents\/|\.torrent$/g, ''));
    const cursor = Number(searchParams.get('after'));
    const isReset = cursor > all.length;
    const after = isReset ? 0 : cursor;
    const changes = all.slice(after, after + PAGE);
    const end = after + changes.length;
    return JSON.stringify({ changes, cursor: String(end), hasMore: end < all.length, isReset, urls });
  }
}

/** A web server on loopback, with files and perhaps a private catalogue. Unlike a real tracker, it fails on request. */
export class FeedSite {
  /** By their paths. Each has an ETag. */
  readonly files = new Map<string, string | Uint8Array>();
  /** The path and the status of each reply. */
  readonly log: string[] = [];
  fault: 'hang' | 'unavailable' | undefined;
  readonly #catalogue: TestCatalogue | undefined;
  readonly #server = createServer((request, response) => this.#answer(request, response));

  static async start(t: TestContext, catalogue?: TestCatalogue): Promise<FeedSite> {
    const site = new FeedSite(catalogue);
    await once(site.#server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => site.#server.close().closeAllConnections());
    catalogue?.urls.push(site.url(`/torrents/changes.json?passkey=${PASSKEY}`));
    return site;
  }

  private constructor(catalogue: TestCatalogue | undefined) {
    this.#catalogue = catalogue;
  }

  /** By default that of the catalogue's feed. */
  url(path = `/torrents/feed.xml?passkey=${PASSKEY}`): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}${path}`;
  }

  #answer(request: IncomingMessage, response: ServerResponse): void {
    if (this.fault === 'hang') return;
    const url = new URL(request.url!, 'http://site');
    const isRefused = this.#catalogue && url.searchParams.get('passkey') !== PASSKEY;
    const body = this.files.get(url.pathname) ?? this.#catalogue?.bodyOf(url);
    const etag = `"${body?.length}"`;
    const found = request.headers['if-none-match'] === etag ? 304 : 200;
    const status = this.fault ? 503 : isRefused ? 401 : body === undefined ? 404 : found;
    this.log.push(`${url.pathname} ${status}`);
    response.writeHead(status, { etag }).end(status === 200 ? body : undefined);
  }
}
