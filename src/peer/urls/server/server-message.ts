// Many sites refuse a request with status 200 and a few words, such as "Invalid passkey".

import type { IncomingHttpHeaders } from 'node:http';
import { visibleText } from '../../../runtime/text/visible-text.ts';
import { namesFile, type WebAddress } from '../typed-url.ts';
import { type ServerFile, START_BYTES } from './reply.ts';

/** Shorter values of a request are no secrets, and would match by chance. */
const SECRET_LENGTH = 4;
/** A server that names another type, such as `text/csv`, means data. */
const MESSAGE_TYPE = /^(?:text\/(?:plain|html)|application\/octet-stream|[\w/.+-]*(?:json|xml)\b|$)/i;
const STRUCTURED = /^\s*(?:[[{]|<\?xml)/;
/** Such as an address or a version, but no status. */
const VALUE = /^(?![45]\d\d$)(?=.*\d)[\w.:+-]+$/;
const COMPLAINT =
  /error|fail|invalid|denied|forbidden|unauthori|expired|log.?in|sign.?in|required|"(?:code|status)": ?"?[45]\d\d\b|not.?found|message|detail|"(?:success|ok)": ?false/i;
/** Files with these names are never text. */
const BINARY_NAME =
  /\.(?:bin|iso|img|zip|tar|t?gz|xz|bz2|zst|7z|exe|msi|dmg|deb|rpm|whl|jar|pdf|safetensors|gguf|onnx|pth?|parquet)$/i;
/** Text with more lines is data. */
const MESSAGE_LINES = 2;
/** A program, or a byte that no text has. */
const NO_MESSAGE = /^#!|[^\t\n\r -~\x80-\xff]/;

export interface ShortReply {
  readonly headers: IncomingHttpHeaders;
  readonly file: ServerFile;
  /** The first START_BYTES bytes, one for each character. */
  readonly start: string;
  /** True if its name or type says that it is a torrent. */
  readonly shouldBeTorrent: boolean;
}

/** Returns what the server says instead of sending a file, as a part of a sentence; undefined if it may be a file. */
export function serverMessage(address: WebAddress, reply: ShortReply): string | undefined {
  const { start } = reply;
  if (start.length >= START_BYTES || NO_MESSAGE.test(start)) return undefined;
  if (!reply.shouldBeTorrent && mayBeFile(new URL(address.url), reply)) return undefined;
  const text = Buffer.from(start, 'latin1').toString().replaceAll(/\s+/g, ' ').trim();
  if (text === '') return 'the server sends an empty reply';
  const harmless = secretsOf(address).reduce((rest, secret) => rest.replaceAll(secret, '...'), text);
  return `the server says "${visibleText(harmless)}"`;
}

function mayBeFile(url: URL, { headers, file, start }: ShortReply): boolean {
  if (/^attachment/i.test(headers['content-disposition'] ?? '')) return true;
  if (isData(start, headers['content-type'] ?? '')) return true;
  // Servers state the version of a file that they have stored, such as `VERSION` or an empty `__init__.py`.
  const isStored = file.validator !== undefined;
  if (!namesFile(url)) return isStored && url.search === '';
  if (isBinaryName(url.pathname) && COMPLAINT.test(start)) return isStored;
  return start !== '' || isStored || headers['last-modified'] !== undefined;
}

export function isBinaryName(name: string): boolean {
  return BINARY_NAME.test(name);
}

function isData(text: string, type: string): boolean {
  if (text === '') return false;
  if (!MESSAGE_TYPE.test(type)) return true;
  const hasForm = STRUCTURED.test(text) || VALUE.test(text.trim()) || text.trim().split('\n').length > MESSAGE_LINES;
  return hasForm && !COMPLAINT.test(text);
}

/** A server may repeat them in its message. */
function secretsOf({ url, headers }: WebAddress): string[] {
  const { searchParams, password } = new URL(url);
  const words = Object.values(headers).flatMap((value) => value.split(/[ ;=]/));
  return [...searchParams.values(), password, ...words].filter(({ length }) => length >= SECRET_LENGTH);
}
