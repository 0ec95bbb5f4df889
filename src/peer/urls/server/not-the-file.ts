// Without a digest, only its looks tell a login page or a refusal from the file. Both often come with status 200.

import { dirname } from 'node:path';
import { shownUrl } from '../../swarm/web/web-error.ts';
import type { WebAddress } from '../typed-url.ts';
import { UrlError } from '../url-error.ts';
import type { Part, PartVersion } from './part.ts';
import { type Reply, START_BYTES } from './reply.ts';
import { isBinaryName, serverMessage } from './server-message.ts';

export const SENDS_PAGE = 'the server sends a web page, perhaps to log in';
export const SENDS_TEXT = 'the server sends a text in place of the file';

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
const TAG =
  /<(?:!--|\/?(?:body|title|meta|link|script|style|form|input|iframe|center|div|span|section|main|header|nav|article|table|pre|font|img|strong|ul|h[1-6]|p|a|b|br|hr)[\s/>])/i;
/** A header of CSV may begin with such a word too. */
const COMPLAINT =
  /^\W*(?:(?:fatal |parse )?error|warning|access denied|forbidden|unauthori[sz]ed|invalid|please|sorry|not found)\b(?![,;\t"])/i;
const BINARY = /[^\t-\r -~\x80-\xff]/;

/**
 * @param name that the file gets
 * @throws {NotTheFileError} {@link WebError}
 */
export async function requireFile(address: WebAddress, name: string, reply: Reply): Promise<void> {
  await refuseMessage(address, reply, false);
  const { 'content-type': type = '', 'content-disposition': disposition = '' } = reply.headers;
  const names = [name, new URL(address.url).pathname];
  if (names.some(isHtmlName) || /^attachment/i.test(disposition) || reply.file.sha256) return;
  const isMisplaced = names.some(isBinaryName) && (await isCalledPage(reply));
  if (isMisplaced || isPage(await reply.start(), type))
    throw noDownload(address.url, SENDS_PAGE, 'the page', 'log in to your network if it asks for that, ');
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

/** @throws as `requireFile` */
export async function refuseMessage(address: WebAddress, reply: Reply, shouldBeTorrent: boolean): Promise<void> {
  if ((reply.file.size ?? 0) >= START_BYTES) return;
  const start = await reply.start();
  if (isPage(start, '') || isBencoded(start)) return;
  const message = serverMessage(address, { headers: reply.headers, file: reply.file, start, shouldBeTorrent });
  if (message !== undefined) throw noDownload(address.url, message, 'this reply');
}

/**
 * Scripts send their data as `text/html` unless they are told otherwise, so the type alone shows nothing.
 * @param start one character for each byte
 */
export function isPage(start: string, type: string): boolean {
  const markup = start.replace(PREAMBLE, '');
  if (!/^text\/html/i.test(type)) return DOCUMENT.test(markup);
  if (!isText(start)) return DOCUMENT.test(markup);
  const [firstLine] = markup.split('\n');
  const hasDocument = /<(?:!doctype html|html|head|body)[\s>]/i.test(start);
  return (
    hasDocument || TAG.test(firstLine) || COMPLAINT.test(firstLine) || (markup === '' && start.length === START_BYTES)
  );
}

/** Returns whether it is text with the type of a page. */
export async function isCalledPage(reply: Reply): Promise<boolean> {
  return (
    /^text\/html/i.test(reply.headers['content-type'] ?? '') && reply.file.size !== 0 && isText(await reply.start())
  );
}

export function isHtmlName(name: string): boolean {
  return /\.x?html?$/i.test(name);
}

export function isText(start: string): boolean {
  return !BINARY.test(start);
}

export function isBencoded(start: string): boolean {
  return BENCODED.test(start);
}

function noDownload(url: string, why: string, what: string, first = ''): UrlError {
  return new NotTheFileError(url, why, `${first}check the URL and the credentials, or give --sha256 to save ${what}`);
}
