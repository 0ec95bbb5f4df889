// The first request for a typed URL. It shows whether the URL is a torrent or a file, and that this machine may have it.

import { createReadStream } from 'node:fs';
import { MAX_METAINFO_BYTES } from '../../bittorrent/metainfo.ts';
import { decompress } from '../../net/http/reply-body.ts';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { decodeUserText, receiveUserText } from '../../runtime/files/user-text.ts';
import type { Scope } from '../../runtime/scope.ts';
import { isWebUrl, typedDigest } from '../base/web-url.ts';
import { asWebError, shownUrl, WebError } from '../swarm/web/web-error.ts';
import { listedDigest } from './digests.ts';
import { ACCEPT_TORRENT, Reply } from './reply.ts';
import type { Retries } from './retries.ts';
import { MESSAGE_BYTES, serverMessage } from './server-message.ts';
import { namesIn, parseUrl, type WebAddress } from './typed-url.ts';
import { cannotFetch, UrlError } from './url-error.ts';
import type { Web } from './web.ts';

/** Enough to recognize a torrent, a page or a message, also a compressed one. */
const PEEKED_BYTES = MESSAGE_BYTES;
/** A list of 200,000 files. */
const MAX_LIST_BYTES = 32 << 20;
/** For a torrent file or a list. */
const LONGEST_FETCH_MS = 10 * 60_000;
/** A dictionary, its first key, and the start of a value. */
const BENCODED = /^d[1-9]\d?:[a-z][ -~]{0,98}?(?:\d+:|[dl]\d|ll|i\d+e)/;
const MARKUP = /^(?:\xef\xbb\xbf)?\s*(?:<\?xml[^>]*>\s*)?<(?:!doctype html|html|head)\b/i;

export interface ServerAsking {
  readonly web: Web;
  readonly retries: Retries;
  /** The requests end with it. */
  readonly scope: Scope;
  /** See `Reply.onData`. */
  readonly onData?: (() => void) | undefined;
}

/** Returns the reply of a server that has a file. @throws {UrlError} CANNOT_FETCH; the reason of the scope's signal */
export function askForFile(address: WebAddress, asking: ServerAsking): Promise<Reply> {
  return ask(address, {}, asking, async (reply) => reply);
}

/** Returns a torrent file, or the reply that carries any other file. @throws as `askForFile` and `requireFile` */
export function askForEither(address: WebAddress, asking: ServerAsking): Promise<Uint8Array | Reply> {
  return ask(address, ACCEPT_TORRENT, asking, async (reply) => {
    if (!(await isTorrent(address, reply))) {
      await requireFile(address, reply);
      return reply;
    }
    await refuseMessage(address, reply, true);
    return await wholeOf(reply, MAX_METAINFO_BYTES, 'a torrent file', asking.scope);
  });
}

/**
 * Without a digest, nothing else tells a login page or a refusal from the file.
 * @throws {UrlError} NOT_A_TORRENT {@link WebError}
 */
export async function requireFile(address: WebAddress, reply: Reply): Promise<void> {
  await refuseMessage(address, reply, false);
  await refusePage(address, reply);
}

async function refuseMessage(address: WebAddress, reply: Reply, shouldBeTorrent: boolean): Promise<void> {
  if ((reply.file.size ?? 0) >= MESSAGE_BYTES) return;
  const start = await startOf(reply);
  if (MARKUP.test(start) || BENCODED.test(start)) return;
  const message = serverMessage(address, { headers: reply.headers, file: reply.file, start, shouldBeTorrent });
  if (message !== undefined) throw noDownload(address.url, message, 'this reply');
}

async function refusePage({ url }: WebAddress, reply: Reply): Promise<void> {
  const { 'content-type': type = '', 'content-disposition': disposition = '' } = reply.headers;
  const name = namesIn(new URL(url)).at(-1) ?? '';
  if (/\.x?html?$/i.test(name) || /^attachment/i.test(disposition) || reply.file.sha256) return;
  const start = await startOf(reply);
  // Scripts often forget to name the type of what they send.
  const isText = start !== '' && !start.includes('\0');
  const isOfScript = /\.(?:php|aspx?|jsp|cgi)$/i.test(name) && /^text\/|json/i.test(type);
  if (!MARKUP.test(start) && !(isText && (/^text\/html/i.test(type) || isOfScript))) return;
  throw noDownload(url, 'the server sends a web page, perhaps to log in', 'the page');
}

function noDownload(url: string, why: string, what: string): UrlError {
  const advice = `check the URL and the credentials, or give --sha256 to save ${what}`;
  return new UrlError(
    'NOT_A_TORRENT',
    `${shownUrl(url)} is not a usable torrent file, nor another download: ${why}; ${advice}`,
  );
}

/**
 * Returns the digest that the user means for a file.
 * @param text the digest, or the path or URL of a list
 * @throws {UrlError} BAD_DIGEST; as `askForFile`
 */
export async function findDigest(text: string, file: WebAddress, asking: ServerAsking): Promise<string> {
  const digest = typedDigest(text);
  if (digest) return digest;
  const fileUrl = new URL(file.url);
  if (!isWebUrl(text)) return listedDigest(await readList(text), namesIn(fileUrl), text);
  const url = parseUrl(text);
  const address = { ...file, url: url.href, headers: url.origin === fileUrl.origin ? file.headers : {} };
  const list = await ask(address, {}, asking, (reply) => wholeOf(reply, MAX_LIST_BYTES, 'a list', asking.scope));
  return listedDigest(decodeUserText(list), namesIn(fileUrl), shownUrl(url));
}

async function readList(path: string): Promise<string> {
  try {
    return (await receiveUserText(createReadStream(path), { maxBytes: MAX_LIST_BYTES })).text;
  } catch (cause) {
    const digits = /(?:^|[/\\])(?:sha\d+:)?([0-9a-z]{32,})$/i.exec(path)?.[1].replace(/[g-z]/gi, '').length;
    const message = digits
      ? `a SHA-256 has 64 hexadecimal digits, and this has ${digits}; check --sha256`
      : `the digests in ${path} cannot be read: ${fileProblem(cause as Error)}`;
    throw new UrlError('BAD_DIGEST', message, { cause });
  }
}

async function ask<Result>(
  address: WebAddress,
  headers: Record<string, string>,
  { web, retries, scope, onData }: ServerAsking,
  use: (reply: Reply) => Promise<Result>,
): Promise<Result> {
  const once = async () => {
    const reply = await Reply.open(web, address, headers, scope);
    reply.onData = onData;
    let result: Result | undefined;
    try {
      result = await use(reply);
      return result;
    } finally {
      reply.onData = undefined;
      if (result !== reply) reply.close();
    }
  };
  return await retries.run(scope, once).catch((error) => {
    throw cannotFetch(new URL(address.url), error);
  });
}

async function isTorrent({ url }: WebAddress, reply: Reply): Promise<boolean> {
  const { 'content-type': type = '', 'content-disposition': disposition = '' } = reply.headers;
  if (/\.torrent$/i.test(new URL(url).pathname) || /\.torrent"?\s*(?:;|$)/i.test(disposition)) return true;
  return /^application\/x-bittorrent/i.test(type) || BENCODED.test(await startOf(reply));
}

/** Returns the first bytes, one for each character. */
async function startOf(reply: Reply): Promise<string> {
  const bytes = (await reply.peek(PEEKED_BYTES)).subarray(0, PEEKED_BYTES);
  if (!isCompressed(reply)) return bytes.toString('latin1');
  const { unzipSync, constants } = process.getBuiltinModule('node:zlib');
  try {
    return unzipSync(bytes, { finishFlush: constants.Z_SYNC_FLUSH }).toString('latin1');
  } catch {
    return bytes.toString('latin1');
  }
}

async function wholeOf(reply: Reply, maxBytes: number, what: string, scope: Scope): Promise<Uint8Array> {
  const timer = scope.after(LONGEST_FETCH_MS, () => reply.close());
  try {
    const body = await reply.whole(maxBytes);
    if (!body) throw new WebError('NO_FILE', `it sends more than ${maxBytes} bytes, too many for ${what}`);
    return isCompressed(reply) ? await decompress(body, maxBytes) : body;
  } catch (error) {
    const isLate = reply.isClosed && !scope.isClosed && !(error instanceof WebError);
    throw isLate ? new WebError('NO_FILE', `it takes too long to send ${what}`) : asWebError(error);
  } finally {
    timer.cancel();
  }
}

/** Some servers store files compressed, and send them so whatever we accept. */
export function isCompressed({ headers }: Reply): boolean {
  return headers['content-encoding'] === 'gzip';
}
