import { generateRssFeed } from 'feedsmith';
import { html } from 'hono/html';
import { CHANGES_RELATION } from '../../../bittorrent/catalogue-changes.ts';
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { visibleText } from '../../../runtime/text/visible-text.ts';
import type { CatalogueEntry } from '../../../tracker/base/catalogue.ts';
import type { Links } from './cluster-links.ts';

/** Returns RSS 2.0 with the torrent files as enclosures (BEP 36). @param folder the URL of `/torrents/` */
export function rssFeed(entries: readonly CatalogueEntry[], links: Links, folder: string): string {
  const items = entries.map((entry) => {
    const url = links.withQuery(`${folder}${entry.sha1}.torrent`);
    const length = entry.bytes + links.trackersOf(entry).bytes.length;
    const paragraphs = [formatBytes(entry.size), ...(entry.comment?.split(/[\r\n]+/) ?? [])];
    return {
      title: xmlText(entry.name),
      link: url,
      // Readers show this field as HTML.
      description: paragraphs.map((text) => html`<p>${xmlText(text)}</p>`).join(''),
      guid: { value: entry.sha1, isPermaLink: false },
      pubDate: new Date(entry.publishedAt),
      enclosures: [{ url, length, type: 'application/x-bittorrent' }],
    };
  });
  const related = [
    { rel: 'self', type: 'application/rss+xml', href: links.withQuery(`${folder}feed.xml`) },
    { rel: CHANGES_RELATION, type: 'application/json', href: links.withQuery(`${folder}changes.json`) },
  ];
  return generateRssFeed({
    title: `Torrents at ${URL.parse(folder)?.hostname}`,
    link: links.withQuery(folder),
    description: 'The newest published torrents',
    atom: { links: related },
    items,
  });
}

/** XML cannot contain control characters, nor these two. */
function xmlText(text: string): string {
  return visibleText(text).replaceAll(/[\ufffe\uffff]/g, '\ufffd');
}
