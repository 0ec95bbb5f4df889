import mime from 'mime';
import { disposition } from '../disposition.ts';

/**
 * A file may be a page made by a stranger. This keeps it from running scripts, from loading anything, and from counting as a page
 * of this peer, which could use the API.
 */
const UNTRUSTED = "sandbox; default-src 'none'; img-src data:; style-src 'unsafe-inline'; frame-ancestors 'none'";
/** For types that cannot contain scripts of this origin. Browsers show them only without a sandbox. */
const HARMLESS =
  "default-src 'none'; img-src 'self'; media-src 'self'; object-src 'self'; style-src 'unsafe-inline'; frame-ancestors 'none'";
const HARMLESS_TYPE = /^(audio\/|video\/|image\/(?!svg)|application\/pdf$)/;

/**
 * Returns the headers with which a browser shows or saves a file of a content, without giving it any rights.
 * Set `content-length` after them: Node rewrites a `content-disposition` that follows the length.
 * @param path with slashes
 */
export function fileHeaders(path: string, type: 'inline' | 'attachment'): Record<string, string> {
  const name = path.slice(path.lastIndexOf('/') + 1);
  const found = mime.getType(name) ?? 'application/octet-stream';
  // Browsers run no script that comes as plain text, so a downloaded one can never be used against the pages of this peer.
  const media = /(java|ecma)script$/.test(found) ? 'text/plain' : found;
  return {
    'content-type': media === 'text/plain' ? 'text/plain; charset=utf-8' : media,
    'content-disposition': disposition(name, type),
    'content-security-policy': HARMLESS_TYPE.test(media) ? HARMLESS : UNTRUSTED,
    'cross-origin-resource-policy': 'same-origin',
    'referrer-policy': 'no-referrer',
  };
}
