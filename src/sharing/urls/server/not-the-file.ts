// Login pages and refusals often come with status 200. Without a digest, only their type tells them from the file.

import { dirname } from 'node:path';
import { shownUrl } from '../../../peer/swarm/web/web-error.ts';
import type { WebAddress } from '../typed-url.ts';
import { UrlError } from '../url-error.ts';
import { isCompressedName } from './encodings.ts';
import type { Part, PartVersion } from './part.ts';
import { type Reply, START_BYTES } from './reply.ts';
import { serverMessage } from './server-message.ts';

export const SENDS_PAGE = 'the server sends a web page, perhaps to log in';
export const SENDS_TEXT = 'the server sends a text in place of the file';
const CHECK_REQUEST = 'check the URL and the credentials, or give --sha256 to save this reply';

export class NotTheFileError extends UrlError {
  /** What the server sends, as a clause. */
  readonly why: string;

  constructor(url: string, why: string, advice: string) {
    super('NOT_A_TORRENT', `${shownUrl(url)} is not a usable torrent file, nor another download: ${why}; ${advice}`);
    this.why = why;
  }
}

/** A dictionary, its first key, and the start of a value. */
const BENCODED = /^d[1-9]\d?:[a-z][ -~]{0,98}?(?:\d+:|[dl]\d|ll|i\d+e)/;
const PREAMBLE = /^(?:\xef\xbb\xbf|\s|<\?xml[^>]*>|<!--.*?-->)*/s;
const DOCUMENT = /^<(?:!doctype html|html|head|meta http-equiv)[\s>=]/i;
/** Files with these names are never text. */
const BINARY_NAME =
  /\.(?:bin|iso|img|zip|tar|t?gz|xz|bz2|zst|7z|exe|msi|dmg|deb|rpm|whl|jar|pdf|safetensors|gguf|onnx|pth?|parquet|torrent)$/i;
const JSON_TYPE = /^application\/(?:[\w.-]+\+)?json\b/i;
const JSON_NAME = /\.\w*json\w*$/i;
/** A refusal has one of these types, or none. */
const MESSAGE_TYPE = /^(?:text\/plain|application\/octet-stream|[^;]*(?:json|xml)|$)/i;
const BINARY = /[^\t-\r -~\x80-\xff]/;

/**
 * @param name that the file gets
 * @throws {NotTheFileError} {@link WebError}
 */
export async function requireFile(address: WebAddress, name: string, reply: Reply): Promise<void> {
  const names = [name, new URL(address.url).pathname];
  if (names.some(isHtmlName) || isAttachment(reply) || reply.file.sha256) return;
  if (isPage(await reply.start(), reply.headers['content-type'] ?? '')) {
    const advice = 'log in to your network if it asks for that, check the URL and the credentials';
    const why = (await messageIn(address, reply)) ?? SENDS_PAGE;
    throw new NotTheFileError(address.url, why, `${advice}, or save the reply with --sha256 or --name NAME.html`);
  }
  const binaryName = names.find((each) => BINARY_NAME.test(each));
  if (!binaryName || !(await mayBeMessage(binaryName, reply))) return;
  throw new NotTheFileError(address.url, (await messageIn(address, reply)) ?? SENDS_TEXT, CHECK_REQUEST);
}

/**
 * Returns whether a script may have made it in place of the file: a short text, or JSON under another name. Servers state the
 * version of a file that they store, but some frameworks give an `ETag` to all their JSON.
 */
export async function mayBeMessage(name: string, reply: Reply): Promise<boolean> {
  // Some servers state the compression of a file such as `notes.gz` as an encoding.
  if (reply.file.encoding && isCompressedName(name)) return false;
  if (reply.headers['last-modified'] !== undefined || isAttachment(reply)) return false;
  if (!JSON_TYPE.test(reply.headers['content-type'] ?? '')) {
    return reply.file.validator === undefined && (await isShortText(reply));
  }
  return JSON_NAME.test(name) ? await isShortText(reply) : isText(await reply.start());
}

/**
 * Refuses a reply that may be a message, if it would replace a file. The file's size is no hint: a key is short too.
 * @throws as `requireFile`
 */
export async function requireNoLoss(
  address: WebAddress,
  name: string,
  reply: Reply,
  replacedBytes: number,
): Promise<void> {
  if (replacedBytes === 0 || !(await mayBeMessage(name, reply))) return;
  const isEmpty = (await reply.start()) === '';
  const hasMessageType = MESSAGE_TYPE.test(reply.headers['content-type'] ?? '');
  if (!isEmpty && !hasMessageType) return;
  const message = await messageIn(address, reply);
  if (message === undefined) return;
  const advice = 'your file is kept. Check the URL and the credentials, or delete the file to save this reply';
  throw new NotTheFileError(address.url, message, advice);
}

/**
 * Refuses a short text where an unfinished download has shown what the file looks like.
 * @param version of the reply
 * @throws as `requireFile`
 */
export async function requireNoStandIn(address: WebAddress, version: PartVersion, reply: Reply, part: Part) {
  const known = part.version;
  const hasValidator = version.validator !== undefined;
  if (known.source !== version.source || (hasValidator && version.validator === known.validator)) return;
  const isSmaller = (version.size ?? 0) < (known.size ?? part.bytes);
  if (!isSmaller || !isText((await reply.peek(START_BYTES)).toString('latin1', 0, START_BYTES))) return;
  const wasText = isText((await part.start()).toString('latin1'));
  if (wasText && (hasValidator || known.validator === undefined)) return;
  const advice = `the unfinished download is kept, so try again later. If the file has changed, delete ${dirname(part.path)}`;
  throw new NotTheFileError(address.url, SENDS_TEXT, advice);
}

/** Refuses a short text where a torrent or another binary file belongs. @throws as `requireFile` */
export async function refuseMessage(address: WebAddress, reply: Reply): Promise<void> {
  const message = await messageIn(address, reply);
  if (message !== undefined) throw new NotTheFileError(address.url, message, CHECK_REQUEST);
}

/**
 * Scripts send even binary data as `text/html` unless they are told otherwise, and a page may come with any type.
 * @param start one character for each byte
 */
export function isPage(start: string, type: string): boolean {
  return (/^text\/html/i.test(type) && isText(start)) || DOCUMENT.test(start.replace(PREAMBLE, ''));
}

export function isText(start: string): boolean {
  return !BINARY.test(start);
}

export function isBencoded(start: string): boolean {
  return BENCODED.test(start);
}

/** Quotes a reply that is short enough, unless it is a whole page or is a torrent. */
async function messageIn(address: WebAddress, reply: Reply): Promise<string | undefined> {
  if (!(await isShortText(reply))) return undefined;
  const start = await reply.start();
  return isPage(start, '') || isBencoded(start) ? undefined : serverMessage(address, start);
}

async function isShortText(reply: Reply): Promise<boolean> {
  if ((reply.file.size ?? 0) >= START_BYTES) return false;
  const start = await reply.start();
  return start.length < START_BYTES && isText(start);
}

function isAttachment({ headers }: Reply): boolean {
  return /^attachment/i.test(headers['content-disposition'] ?? '');
}

function isHtmlName(name: string): boolean {
  return /\.x?html?$/i.test(name);
}
