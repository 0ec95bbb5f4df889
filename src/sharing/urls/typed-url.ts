// What follows from a URL and its headers as the user gave them.

import { hash } from 'node:crypto';
import { unescape as decodeLeniently } from 'node:querystring';
import { repairedName } from '../../bittorrent/repaired-paths.ts';
import type { ProxyVariables } from '../../net/http/proxy.ts';
import { withoutSecrets } from '../../peer/base/web-url.ts';
import { LOCAL_PATHS } from '../../peer/disk/local-paths.ts';
import { visibleName } from '../../peer/store/database/saved-name.ts';
import { UrlError } from './url-error.ts';

/** These would change which bytes arrive, or how the reply ends. */
const OWN_HEADERS = new Set([
  'range',
  'if-range',
  'accept-encoding',
  'connection',
  'content-length',
  'transfer-encoding',
]);

const SCRIPT = /\.(?:php\d?|aspx?|ashx|jsp|cgi)$/i;
/** `1.2` in `/v1.2` is none. */
const EXTENSION = /\.\d*[a-z][a-z\d]*$/i;

/** What to ask a web server for. It may hold secrets. */
export interface WebAddress {
  readonly url: string;
  /** By their names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** True if somebody other than the peer's user asks. No request may go to this machine then. */
  readonly isConfined: boolean;
  /** Those of the program that has asked. They replace the peer's own. */
  readonly proxies?: ProxyVariables | undefined;
}

/** @throws {UrlError} CANNOT_FETCH */
export function parseUrl(text: string): URL {
  const url = URL.parse(text);
  if (!url) {
    throw new UrlError(
      'CANNOT_FETCH',
      `${withoutSecrets(text)} is not a valid URL; check that it is complete and in quotes`,
    );
  }
  url.hash = '';
  return url;
}

/** @throws {UrlError} BAD_REQUEST */
export function checkedHeaders(headers: WebAddress['headers'] = {}): WebAddress['headers'] {
  const entries = Object.entries(headers).map(([typed, value]) => {
    const name = typed.toLowerCase();
    // Do not quote an invalid name: it may be a secret that was given without a name.
    if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name)) throw badHeader('a header has no valid name; write it as "Name: value"');
    if (OWN_HEADERS.has(name)) throw badHeader(`the header ${typed} cannot be changed; leave it out`);
    if (/[^\t\x20-\x7e]/.test(value)) throw badHeader(`the value of the header ${typed} must be one line of ASCII`);
    return [name, value.trim()];
  });
  return Object.fromEntries(entries);
}

/** Identifies a request without storing its secrets. Headers and the password do not count, because they expire. */
export function sourceOf(address: WebAddress): string {
  const url = new URL(address.url);
  url.password = '';
  return hash('sha256', url.href);
}

/** Returns the names in the path of a URL. */
export function namesIn({ pathname }: URL): string[] {
  return pathname.split('/').flatMap((name) => (name === '' ? [] : decodeLeniently(name)));
}

/** Returns the name for the file. Only the typed URL decides it, never a redirect or a header. */
export function fileNameOf(url: URL): string {
  return harmlessName(namesIn(url).at(-1) ?? url.hostname);
}

/** Returns a name that is not hidden, and stays in its folder. */
export function harmlessName(name: string): string {
  return repairedName(visibleName(name), LOCAL_PATHS);
}

/** Returns false for an address that ends like `/content`, `/4711` or `/download.php`. */
export function namesFile(url: URL): boolean {
  const name = url.pathname.endsWith('/') ? '' : namesIn(url).at(-1)!;
  return EXTENSION.test(name) && !SCRIPT.test(name);
}

function badHeader(message: string): UrlError {
  return new UrlError('BAD_REQUEST', message);
}
