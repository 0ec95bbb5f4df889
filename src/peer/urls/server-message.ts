// Many sites refuse a request with status 200 and a few words, such as "Invalid passkey".

import type { IncomingHttpHeaders } from 'node:http';
import { visibleText } from '../../runtime/text/visible-text.ts';
import type { ServerFile } from './reply.ts';
import { namesIn, type WebAddress } from './typed-url.ts';

/** A reply of this many bytes is more than a few words. */
export const MESSAGE_BYTES = 512;
/** Shorter values of a request are no secrets, and would match by chance. */
const SECRET_LENGTH = 4;
const SCRIPT = /\.(?:php\d?|aspx?|ashx|jsp|cgi)$/i;
/** `1.2` in `/v1.2` is none. */
const EXTENSION = /\.\d*[a-z][a-z\d]*$/i;
/** A program, or a byte that no text has. */
const NO_MESSAGE = /^#!|[^\t\n\r -~\x80-\xff]/;

export interface ShortReply {
  readonly headers: IncomingHttpHeaders;
  readonly file: ServerFile;
  /** The first MESSAGE_BYTES bytes, one for each character. */
  readonly start: string;
  /** True if its name or type says that it is a torrent. */
  readonly shouldBeTorrent: boolean;
}

/** Returns what the server says instead of sending a file, as a part of a sentence; undefined if it may be a file. */
export function serverMessage(address: WebAddress, reply: ShortReply): string | undefined {
  const { start } = reply;
  if (start.length >= MESSAGE_BYTES || NO_MESSAGE.test(start)) return undefined;
  if (!reply.shouldBeTorrent && mayBeFile(new URL(address.url), reply)) return undefined;
  const text = Buffer.from(start, 'latin1').toString().replaceAll(/\s+/g, ' ').trim();
  if (text === '') return 'the server sends an empty reply';
  const harmless = secretsOf(address).reduce((rest, secret) => rest.replaceAll(secret, '...'), text);
  return `the server says "${visibleText(harmless)}"`;
}

function mayBeFile(url: URL, { headers, file, start }: ShortReply): boolean {
  if (/^attachment/i.test(headers['content-disposition'] ?? '')) return true;
  const name = url.pathname.endsWith('/') ? '' : namesIn(url).at(-1)!;
  // Servers state the version of a file that they have stored, such as `VERSION` or an empty `__init__.py`.
  const isStored = file.validator !== undefined;
  if (!EXTENSION.test(name) || SCRIPT.test(name)) return isStored && url.search === '';
  return start !== '' || isStored || headers['last-modified'] !== undefined;
}

/** A server may repeat them in its message. */
function secretsOf({ url, headers }: WebAddress): string[] {
  const { searchParams, password } = new URL(url);
  const words = Object.values(headers).flatMap((value) => value.split(/[ ;=]/));
  return [...searchParams.values(), password, ...words].filter(({ length }) => length >= SECRET_LENGTH);
}
