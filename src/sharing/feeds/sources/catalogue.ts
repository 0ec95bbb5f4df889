// The catalogue of a Swarmkeeper cluster, which any of its instances serves. See `bittorrent/catalogue-changes.ts`.

import type { CatalogueChanges } from '../../../bittorrent/catalogue-changes.ts';
import { MAX_METAINFO_BYTES } from '../../../bittorrent/metainfo.ts';
import { WebError } from '../../../peer/swarm/web/web-error.ts';
import {
  BETWEEN_PAGES_MS,
  CHANGES_POLL_MS,
  INSTANCE_SILENCE_MS,
  INSTANCE_TURN_MS,
  MAX_FEED_BYTES,
  MAX_INSTANCES,
  MAX_LINK_CHARACTERS,
} from '../limits.ts';
import { fetchBytes } from './fetch-bytes.ts';
import type { CataloguePosition, Reading, SourceAccess } from './reading.ts';

/**
 * Returns the beginning of the changes that a feed links to.
 * @param feed its URL. Behind a proxy, only this one may be reachable, or have HTTPS
 */
export function catalogueAt(changes: URL, feed: URL, server: string): CataloguePosition {
  const entry = new URL(changes.pathname.replace(/.*\//s, './') + changes.search, feed).href;
  return { kind: 'catalogue', server, entry, urls: usableUrls([entry, changes.href], entry) };
}

/** Reads one page of changes. @throws {WebError} if no instance sends one */
export async function readCatalogue(access: SourceAccess, last: CataloguePosition): Promise<Reading> {
  const nowMs = access.scope.clock.unixMs();
  // An instance that is cut off from its cluster keeps answering, and has no news.
  const isTurnOver = Math.abs(nowMs - (last.sinceMs ?? nowMs)) >= INSTANCE_TURN_MS;
  const urls = isTurnOver ? rotated(last.urls, 1) : last.urls;
  return await atAnyInstance(access, { ...last, urls }, async (instance) => {
    const url = new URL(instance);
    if (last.cursor !== undefined) url.searchParams.set('after', last.cursor);
    const page = parseChanges(await ask(access, last, url, MAX_FEED_BYTES));
    // A backup may have a release as retired that was published again afterwards.
    const isReplay = page.isReset === true || last.isReplaying === true;
    const changes = page.changes.filter(({ isRetired }) => !(isRetired && isReplay));
    const items = changes.map(({ sha1, isRetired }) => ({ key: sha1, name: sha1, link: null, sha1, isRetired }));
    const ring = usableUrls([last.entry, ...page.urls], last.entry);
    const position = {
      ...last,
      cursor: page.cursor,
      isReplaying: isReplay && page.hasMore,
      urls: ring.includes(instance) ? rotated(ring, ring.indexOf(instance)) : [instance, ...ring],
      sinceMs: isTurnOver || instance !== last.urls[0] ? nowMs : (last.sinceMs ?? nowMs),
    };
    const nextMs = page.hasMore && page.cursor !== last.cursor ? BETWEEN_PAGES_MS : CHANGES_POLL_MS;
    return { items, isWhole: false, position, nextMs };
  });
}

/** @throws {WebError} if no instance sends it */
export async function fetchPublished(access: SourceAccess, at: CataloguePosition, sha1: string): Promise<Uint8Array> {
  return await atAnyInstance(access, at, (instance) => {
    const url = new URL(`${sha1}.torrent${new URL(instance).search}`, instance);
    return ask(access, at, url, MAX_METAINFO_BYTES);
  });
}

/** @throws the error of the first instance that has answered, or else of the first one */
async function atAnyInstance<Result>(
  { scope }: SourceAccess,
  { urls }: CataloguePosition,
  work: (url: string) => Promise<Result>,
): Promise<Result> {
  const errors: WebError[] = [];
  for (const url of urls) {
    try {
      return await work(url);
    } catch (error) {
      if (scope.isClosed || !(error instanceof WebError)) throw error;
      errors.push(error);
    }
  }
  throw errors.find(({ status }) => status !== undefined) ?? errors[0];
}

async function ask(access: SourceAccess, at: CataloguePosition, url: URL, maxBytes: number): Promise<Uint8Array> {
  const asking = { maxBytes, silenceMs: INSTANCE_SILENCE_MS, namedBy: at.server };
  return (await fetchBytes(access, url.href, asking)).bytes!;
}

function rotated(urls: readonly string[], first: number): string[] {
  return [...urls.slice(first), ...urls.slice(0, first)];
}

/** The URLs may have a passkey, so HTTPS never gives way to HTTP. */
function usableUrls(urls: readonly string[], entry: string): string[] {
  const protocols = ['https:', new URL(entry).protocol];
  const usable = urls.filter(
    (url) => url.length <= MAX_LINK_CHARACTERS && protocols.includes(URL.parse(url)?.protocol ?? ''),
  );
  return [...new Set(usable)].slice(0, MAX_INSTANCES);
}

function parseChanges(bytes: Uint8Array): CatalogueChanges {
  let page: CatalogueChanges | undefined;
  try {
    page = JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    // The next line reports it.
  }
  if (page && isValid(page)) return page;
  throw new WebError('FAILED', 'it sends no valid list of changes');
}

function isValid({ changes, cursor, hasMore, urls }: CatalogueChanges): boolean {
  const isSha1 = (text: unknown) => typeof text === 'string' && /^[0-9a-f]{40}$/.test(text);
  return (
    Array.isArray(changes) &&
    changes.every((change) => isSha1(change?.sha1) && typeof change.isRetired === 'boolean') &&
    typeof cursor === 'string' &&
    cursor.length <= MAX_LINK_CHARACTERS &&
    typeof hasMore === 'boolean' &&
    Array.isArray(urls) &&
    urls.every((url) => typeof url === 'string')
  );
}
