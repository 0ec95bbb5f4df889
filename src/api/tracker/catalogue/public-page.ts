// The page /torrents/. It has no script, and needs no further request. Its links are relative, so it also works below the path of a proxy.

import { hash } from 'node:crypto';
import { html, raw } from 'hono/html';
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { visibleText } from '../../../runtime/text/visible-text.ts';
import type { CountedEntry } from '../../../tracker/base/catalogue.ts';
import type { Links } from './cluster-links.ts';

export interface Listing {
  readonly entries: readonly CountedEntry[];
  readonly total: number;
  readonly search: string;
  /** Counted from 1. */
  readonly page: number;
  readonly pages: number;
  readonly links: Links;
}

/** Its values are escaped, unless they are markup themselves. */
type Markup = ReturnType<typeof html>;

const SEARCH = 'Name or info hash';
const STYLE = `
:root { color-scheme: light dark; font: 16px/1.45 system-ui, sans-serif; --line: light-dark(#d9dee6, #2c3440) }
body { max-width: 56rem; margin: 0 auto; padding: 1rem; color: light-dark(#161b22, #e9edf3); background: light-dark(#fff, #13171d) }
a { color: light-dark(#2350c8, #8fb0ff) }
header, form, nav, footer, li, .links { display: flex; gap: .25rem 1rem; align-items: center; justify-content: space-between }
h1 { margin: .5rem 0; font-size: 1.6rem }
h2 { margin: 0; font-size: 1rem }
form { gap: .5rem; margin: .5rem 0 1rem }
input { flex: 1; min-width: 0 }
input, button { padding: .5rem .75rem; font: inherit }
ul { margin: 0; padding: 0; border-top: 1px solid var(--line) }
li { flex-wrap: wrap; padding: .6rem 0; border-bottom: 1px solid var(--line) }
.about { flex: 1 1 20rem; min-width: 0; overflow-wrap: anywhere }
.about p { margin: 0 }
.links a, nav a, header a, footer a { padding: .6rem 0 }
.soft, footer { color: light-dark(#475162, #aab4c3); font-size: .875rem }
nav, footer { margin-top: 1rem }
`;

export const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  `style-src 'sha256-${hash('sha256', STYLE, 'base64')}'`,
  'img-src data:',
  "base-uri 'none'",
  "form-action 'self'",
  "frame-ancestors 'none'",
].join('; ');

export function torrentsPage(listing: Listing): string {
  const { entries, search, links } = listing;
  const content = html`
    <form role="search" action="./">
      ${links.passkey !== '' && html`<input type="hidden" name="passkey" value="${links.passkey}">`}
      <input type="search" name="search" value="${search}" maxlength="200" aria-label="${SEARCH}" placeholder="${SEARCH}">
      <button>Search</button>
    </form>
    <p class="soft">${summaryOf(listing)}</p>
    ${entries.length > 0 && html`<ul>${entries.map((entry) => row(entry, links))}</ul>`}
    ${(listing.page > 1 || listing.pages > 1) && pager(listing)}`;
  return page(content, links.withQuery('feed.xml'));
}

/** @param problem with the passkey that the visitor has entered */
export function passkeyPage(problem: string | undefined): string {
  return page(html`
    <p>This tracker is private. Enter your passkey to see its torrents.</p>
    ${problem && html`<p role="alert">That did not work: ${problem}.</p>`}
    <form action="./">
      <input type="password" name="passkey" required aria-label="Passkey" placeholder="Passkey">
      <button>Show torrents</button>
    </form>`);
}

function page(content: Markup, feed?: string): string {
  return String(html`<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <title>Torrents</title>
  <link rel="icon" href="data:,">
  ${feed && html`<link rel="alternate" type="application/rss+xml" title="Torrents" href="${feed}">`}
  <style>${raw(STYLE)}</style>
</head>
<body>
  <header><h1>Torrents</h1>${feed && html`<a href="${feed}">RSS feed</a>`}</header>
  <main>${content}</main>
  <footer><span>This is a BitTorrent tracker.</span><a href="../sign-in">Operator</a></footer>
</body>
</html>
`);
}

function row(entry: CountedEntry, links: Links): Markup {
  const name = visibleText(entry.name);
  const comment = visibleText(entry.comment?.replaceAll(/\s+/g, ' ') ?? '');
  const date = new Date(entry.publishedAt).toISOString();
  const day = html`<time datetime="${date}">${date.slice(0, 10)} ${date.slice(11, 16)} UTC</time>`;
  return html`
    <li>
      <div class="about">
        <h2><bdi>${name}</bdi></h2>
        ${comment && html`<p><bdi>${comment}</bdi></p>`}
        <p class="soft">${formatBytes(entry.size)} &middot; ${day} &middot; ${plural(entry.seeders, 'seeder')}</p>
      </div>
      <div class="links">
        <a href="${links.withQuery(`${entry.sha1}.torrent`)}" aria-label="Torrent file of ${name}">Torrent file</a>
        <a href="${links.magnetOf(entry)}" aria-label="Magnet link of ${name}">Magnet link</a>
      </div>
    </li>`;
}

function summaryOf({ total, search }: Listing): string {
  if (search.trim() !== '') return total === 0 ? 'No torrent matches.' : `Found ${plural(total, 'torrent')}.`;
  return total === 0 ? 'Nothing is published yet.' : `${plural(total, 'torrent')}, the newest first.`;
}

function pager({ page, pages, search, links }: Listing): Markup {
  const link = (to: number, label: string) => {
    const href = links.withQuery('./', { ...(search !== '' && { search }), page: String(to) });
    return html`<a href="${href}">${label}</a>`;
  };
  const previous = Math.max(1, Math.min(page - 1, pages));
  return html`
    <nav aria-label="Pages">
      <span>${page > 1 && link(previous, 'Newer')}</span>
      <span class="soft">Page ${page} of ${pages}</span>
      <span>${page < pages && link(page + 1, 'Older')}</span>
    </nav>`;
}

function plural(count: number, noun: string): string {
  return `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;
}
