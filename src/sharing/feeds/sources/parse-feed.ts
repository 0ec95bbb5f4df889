// Finds the torrents in RSS (BEP 36) and Atom. The text is hostile input.

import { hash } from 'node:crypto';
import { type AnyFeed, parseFeed } from 'feedsmith';
import { CHANGES_RELATION } from '../../../bittorrent/catalogue-changes.ts';
import { WebError } from '../../../peer/swarm/web/web-error.ts';
import { shownSource } from '../../base/feed-source.ts';
import { MAX_LINK_CHARACTERS, MAX_TITLE_CHARACTERS } from '../limits.ts';
import type { Listed } from './reading.ts';

export interface ParsedFeed {
  /** The oldest first. */
  readonly items: Listed[];
  readonly ttlMinutes: number | undefined;
  /** Only in the feed of a Swarmkeeper cluster. */
  readonly changes: URL | undefined;
}

interface Link {
  readonly href?: string | undefined;
  readonly type?: string | undefined;
  readonly rel?: string | undefined;
}

interface Entry {
  readonly id: string | undefined;
  readonly title: string | undefined;
  readonly date: string | undefined;
  readonly links: readonly Link[];
}

/** @param base the URL of the feed @throws {WebError} NO_FILE */
export function parseTorrentFeed(text: string, base: URL): ParsedFeed {
  const parsed = parse(text);
  const ownLinks = parsed.format === 'rss' ? parsed.feed.atom?.links : undefined;
  const changes = ownLinks?.find(({ rel }) => rel === CHANGES_RELATION)?.href;
  return {
    items: entriesOf(parsed)
      .toReversed()
      .flatMap((entry) => itemsOf(entry, base)),
    ttlMinutes: parsed.format === 'rss' ? parsed.feed.ttl : undefined,
    changes: changes === undefined ? undefined : (URL.parse(changes, base.href) ?? undefined),
  };
}

function parse(text: string): AnyFeed {
  try {
    return parseFeed(text);
  } catch (cause) {
    const what = /^\s*<(?:!doctype html|html)/i.test(text) ? 'a web page, not an' : 'no valid';
    throw new WebError('NO_FILE', `it sends ${what} RSS or Atom feed`, { cause });
  }
}

function entriesOf({ format, feed }: AnyFeed): Entry[] {
  switch (format) {
    case 'rss':
      return (feed.items ?? []).map(({ guid, title, pubDate, link, enclosures = [] }) => ({
        id: guid?.value,
        title,
        date: pubDate,
        links: [...enclosures.map(({ url, type }) => ({ href: url, type, rel: 'enclosure' })), { href: link }],
      }));
    case 'atom':
      return (feed.entries ?? []).map(({ id, title, updated, links = [] }) => ({
        id,
        title: title?.value,
        date: updated,
        links,
      }));
    case 'rdf':
      return (feed.items ?? []).map(({ title, link }) => ({
        id: undefined,
        title,
        date: undefined,
        links: [{ href: link }],
      }));
    case 'json':
      throw new WebError('NO_FILE', 'it sends JSON, not an RSS or Atom feed');
  }
}

function itemsOf({ id, title, date, links }: Entry, base: URL): Listed[] {
  const chosen = torrentLinks(links.flatMap((link) => usable(link, base)));
  return (chosen.length > 0 ? chosen : [null]).map((link, index) => {
    // Some sites sign their links anew for each request. A nightly build may keep its link, and get another date.
    const stable = id !== undefined && link?.startsWith('http') ? shownSource(link) : link;
    const key = hash('sha1', JSON.stringify([id ?? title, date, stable, index]));
    const name = shownSource(title ?? link ?? 'an entry without a title').slice(0, MAX_TITLE_CHARACTERS);
    return { key, name, link, sha1: null, isRetired: false };
  });
}

type UsableLink = Link & { readonly href: string };

/** Nothing that a remote feed names may be read from this machine's disk. */
function usable(link: Link, base: URL): UsableLink[] {
  const { href } = link;
  if (!href || href.length > MAX_LINK_CHARACTERS) return [];
  if (/^magnet:/i.test(href)) return [{ ...link, href }];
  const url = URL.parse(href, base.href);
  return url?.protocol === 'http:' || url?.protocol === 'https:' ? [{ ...link, href: url.href }] : [];
}

/** Prefers torrent files to magnet links, which need a peer before anything is known. */
function torrentLinks(links: readonly UsableLink[]): string[] {
  const magnets = links.filter(({ href }) => /^magnet:/i.test(href));
  const web = links.filter(({ href }) => href.startsWith('http'));
  const files = web.filter(
    ({ href, type = '' }) => /bittorrent/i.test(type) || /^[^?#]*\.torrent(?:$|[?#])/i.test(href),
  );
  const enclosed = files.filter(({ rel }) => rel === 'enclosure');
  // Such as `download.php?id=7`.
  const unmarked = web.filter(({ type }) => type === undefined || type === 'application/octet-stream').slice(0, 1);
  const best = [enclosed, files, magnets, unmarked].find((each) => each.length > 0) ?? [];
  return [...new Set(best.map(({ href }) => href))];
}
