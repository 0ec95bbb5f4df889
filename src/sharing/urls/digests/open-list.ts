import { createReadStream } from 'node:fs';
import { isWebUrl } from '../../../peer/base/web-url.ts';
import { shownUrl } from '../../../peer/swarm/web/web-error.ts';
import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { decodeUserText, receiveUserText, type UserTextOptions } from '../../../runtime/files/user-text.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { askForSmallFile } from '../server/first-reply.ts';
import { ServerSession, type SessionOptions } from '../server/server-session.ts';
import { parseUrl, type WebAddress } from '../typed-url.ts';
import { UrlError } from '../url-error.ts';
import { algorithmWith, DigestList, MAX_LIST_BYTES } from './digest-list.ts';

/** `sha256sum -z` ends its lines with a zero byte. */
const LIST_TEXT: UserTextOptions = { allowsZeros: true, maxBytes: MAX_LIST_BYTES };

/**
 * Reads or fetches a list of digests.
 * @param text its path or URL
 * @param files that it is for. The list gets the headers of one with the same origin
 * @throws {UrlError} BAD_DIGEST, CANNOT_FETCH; the reason of the scope's signal
 */
export async function openList(
  text: string,
  files: readonly WebAddress[],
  options: SessionOptions,
  scope: Scope,
): Promise<DigestList> {
  if (!isWebUrl(text)) return new DigestList(await readList(text), text);
  const url = parseUrl(text);
  const headers = files.find((file) => URL.parse(file.url)?.origin === url.origin)?.headers ?? {};
  const session = new ServerSession({ ...files[0], url: url.href, headers }, options);
  const bytes = await askForSmallFile(session, MAX_LIST_BYTES, 'a list of digests', scope);
  return new DigestList(decodeUserText(bytes, LIST_TEXT), shownUrl(url));
}

async function readList(path: string): Promise<string> {
  try {
    return (await receiveUserText(createReadStream(path), LIST_TEXT)).text;
  } catch (cause) {
    throw new UrlError('BAD_DIGEST', whyUnread(path, cause as Error), { cause });
  }
}

/** A text that is no SHA-256 counts as a path, so it may be a mistyped digest. */
function whyUnread(path: string, cause: Error): string {
  const digits = /(?:^|[/\\])(?:(?:sha|md)\d+:)?([0-9a-z]{32,})$/i.exec(path)?.[1].replace(/[g-z]/gi, '').length;
  if (!digits) return `the digests in ${path} cannot be read: ${fileProblem(cause)}`;
  const algorithm = algorithmWith(digits);
  return `a SHA-256 has 64 hexadecimal digits, and this has ${digits}${algorithm ? `, like ${algorithm}` : ''}; check --sha256`;
}
