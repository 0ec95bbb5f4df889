// An RSS or Atom feed on the web. If it turns out to be a cluster's, the catalogue takes over.

import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { ANYWHERE } from '../../../net/http/http-client.ts';
import { MAX_FEED_BYTES, SITE_POLL_MS, SITE_SILENCE_MS } from '../limits.ts';
import { catalogueAt, readCatalogue } from './catalogue.ts';
import { fetchBytes } from './fetch-bytes.ts';
import type { Reading, SitePosition, SourceAccess } from './reading.ts';

/** @throws {WebError} */
export async function readSite(access: SourceAccess, last: SitePosition | undefined): Promise<Reading> {
  const conditions = {
    ...(last?.etag !== undefined && { 'if-none-match': last.etag }),
    ...(last?.lastModified !== undefined && { 'if-modified-since': last.lastModified }),
  };
  const asking = { maxBytes: MAX_FEED_BYTES, silenceMs: SITE_SILENCE_MS, conditions };
  const { bytes, headers, url, server = ANYWHERE } = await fetchBytes(access, access.source, asking);
  if (!bytes) return { items: [], isWhole: false, position: last!, nextMs: last!.pollMs };
  // The parser has hundreds of files, and a catalogue needs it only once.
  const { parseTorrentFeed } = await import('./parse-feed.ts');
  // `legacyHookDecode` is the WHATWG's "decode": a byte order mark decides the encoding.
  const { items, ttlMinutes, changes } = parseTorrentFeed(legacyHookDecode(bytes, 'utf-8'), url);
  if (changes) return await readCatalogue(access, catalogueAt(changes, url, server));
  const askedMs = ttlMinutes ? ttlMinutes * 60_000 : SITE_POLL_MS.usual;
  const pollMs = Math.min(Math.max(askedMs, SITE_POLL_MS.shortest), SITE_POLL_MS.longest);
  const { etag, 'last-modified': lastModified } = headers;
  return { items, isWhole: true, position: { kind: 'site', server, etag, lastModified, pollMs }, nextMs: pollMs };
}
