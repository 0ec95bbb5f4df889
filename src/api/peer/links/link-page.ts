import { createHash } from 'node:crypto';
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { visibleText } from '../../../runtime/text/visible-text.ts';
import type { ServedContent, ServedDetails, ServedFile } from '../../../sharing/items/files/served-content.ts';
import { formatLinkPath } from './link-path.ts';
import { MAX_ZIPPED_FILES, TOO_MANY_FOR_ZIP, zipEntries } from './zip-stream.ts';

export const FILES_PER_PAGE = 500;
const NAMED_LINKS = 5;

interface ListedContent extends Pick<ServedContent, 'name' | 'isFolder' | 'fileCount' | 'size'> {
  files(after: number, limit: number): readonly Pick<ServedFile, 'path' | 'size'>[];
}

const STYLE = `
:root { color-scheme: light dark; background: Canvas; font: 1rem/1.4 system-ui, sans-serif; }
body { max-width: 44rem; margin: 0 auto; padding: 1rem; }
h1 { font-size: 1.4rem; margin-bottom: 0; }
h1, p, li a { overflow-wrap: anywhere; }
ul { list-style: none; padding: 0; }
li { display: flex; gap: 1rem; align-items: baseline; border-top: 1px solid #8884; }
li a { flex: 1; padding: 0.7rem 0; }
li span { white-space: nowrap; }
.button { display: inline-block; padding: 0.7rem 1.2rem; border-radius: 0.5rem; background: #1d5fd1; color: #fff; text-decoration: none; }
`;

/** The page has no script, and its style is the only thing that it may use. */
export const PAGE_HEADERS = {
  'content-type': 'text/html; charset=utf-8',
  'content-security-policy': `default-src 'none'; style-src 'sha256-${createHash('sha256').update(STYLE).digest('base64')}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`,
} as const;

/** Returns the page that lists the files of a content. @param after the number of files to skip */
export function linkPage(content: ListedContent, token: string, after: number, details?: ServedDetails): string {
  const { name, isFolder, fileCount } = content;
  const href = (path: string, query = '') => `href="${formatLinkPath(token, path)}${query}"`;
  const size = formatBytes(content.size);
  const end = after + FILES_PER_PAGE;
  const rows = content.files(after, FILES_PER_PAGE).map(({ path, size }) => {
    const shown = isFolder ? path.slice(path.indexOf('/') + 1) : path;
    return `<li><a ${href(path)}><bdi>${text(shown)}</bdi></a> <span>${formatBytes(size)}</span></li>`;
  });
  const turns = [
    ...(after > 0 ? [`<a ${href('', `?after=${Math.max(0, after - FILES_PER_PAGE)}`)}>Previous files</a>`] : []),
    ...(end < fileCount ? [`<a ${href('', `?after=${end}`)}>Next files</a>`] : []),
  ];
  const all = isFolder ? `${href(`${name}.zip`)}>Download all as ZIP` : `${href(name, '?save')}>Download`;
  const hasButton = zipEntries(content, details) <= MAX_ZIPPED_FILES;
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${text(name)}</title>
<style>${STYLE}</style>
<main>
<h1><bdi>${text(name)}</bdi></h1>
<p>${fileCount === 1 ? '1 file' : `${fileCount} files`}, ${size}</p>
<p>${hasButton ? `<a class="button" ${all}</a>` : TOO_MANY_FOR_ZIP}</p>
${lacking(details?.links ?? [])}
<ul>
${rows.join('\n')}
</ul>
${turns.map((turn) => `<p>${turn}</p>`).join('\n')}
<p>For BitTorrent clients: <a ${href(`${name}.torrent`)}>torrent file</a></p>
</main>
</html>
`;
}

/** Says what a visitor does not get. */
function lacking(links: ServedDetails['links']): string {
  if (links.length === 0) return '';
  const names = links.slice(0, NAMED_LINKS).map(({ path }) => `<bdi>${text(path.join('/'))}</bdi>`);
  const more = links.length > names.length ? ` and ${links.length - names.length} more` : '';
  return `<p>The ZIP archive and this list lack the folder's symbolic links: ${names.join(', ')}${more}. <code>swarmkeeper get</code> copies them too.</p>`;
}

function text(untrusted: string): string {
  return visibleText(untrusted).replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
