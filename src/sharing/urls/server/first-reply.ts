// The first request for a typed URL. Without a digest, it shows whether the URL is a torrent or a file.
// It is a plain GET, because signed URLs often refuse HEAD, some servers punish small ranges, and some URLs work only
// once. Its reply stays open during the election, so that the fetcher can continue with it.

import { MAX_METAINFO_BYTES } from '../../../bittorrent/metainfo.ts';
import { WebError } from '../../../peer/swarm/web/web-error.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { cannotFetch } from '../url-error.ts';
import { decodedStart } from './encodings.ts';
import { isBencoded, refuseMessage, requireFile } from './not-the-file.ts';
import type { Reply } from './reply.ts';
import type { ServerSession } from './server-session.ts';

/** A link of `share --link` then sends its torrent instead of its file or page. */
const ACCEPT_TORRENT = { accept: 'application/x-bittorrent, */*;q=0.1' };
/** For a torrent file or a list. */
const LONGEST_FETCH_MS = 10 * 60_000;

/** Returns the reply of a server that has a file. @throws {UrlError} CANNOT_FETCH; the reason of the scope's signal */
export function askForFile(session: ServerSession, scope: Scope): Promise<Reply> {
  return ask(session, {}, scope, async (reply) => reply);
}

/** Returns a torrent file, or the reply that carries any other file. @throws as `askForFile` and `requireFile` */
export function askForEither(session: ServerSession, name: string, scope: Scope): Promise<Uint8Array | Reply> {
  const { address } = session;
  return ask(session, ACCEPT_TORRENT, scope, async (reply) => {
    if (!(await isTorrent(address.url, reply))) {
      await requireFile(address, name, reply);
      return reply;
    }
    await refuseMessage(address, reply);
    return await wholeOf(reply, MAX_METAINFO_BYTES, 'a torrent file', scope);
  });
}

/** @param what it is, for messages @throws as `askForFile` */
export function askForSmallFile(session: ServerSession, maxBytes: number, what: string, scope: Scope): Promise<Buffer> {
  return ask(session, {}, scope, (reply) => wholeOf(reply, maxBytes, what, scope));
}

async function ask<Result>(
  session: ServerSession,
  headers: Record<string, string>,
  scope: Scope,
  use: (reply: Reply) => Promise<Result>,
): Promise<Result> {
  const once = async () => {
    const reply = await session.open({ headers, isUrgent: session.options.isUrgent }, scope);
    let result: Result | undefined;
    try {
      result = await use(reply);
      return result;
    } finally {
      if (result !== reply || (reply.source.slot.isSpare && mayAskAgain(session, reply))) reply.close();
      else reply.source.slot.keep();
    }
  };
  const result = await session.retries.run(scope, once).catch((error) => {
    throw cannotFetch(new URL(session.address.url), error);
  });
  session.retries.begun();
  session.retries.reset();
  return result;
}

/** A signed URL may work only once, or expire while it waits for its turn. So may one that a script answers. */
function mayAskAgain({ address }: ServerSession, { file }: Reply): boolean {
  return file.validator !== undefined && new URL(address.url).search === '';
}

async function isTorrent(url: string, reply: Reply): Promise<boolean> {
  const { 'content-type': type = '', 'content-disposition': disposition = '' } = reply.headers;
  if (/\.torrent$/i.test(new URL(url).pathname) || /\.torrent"?\s*(?:;|$)/i.test(disposition)) return true;
  return /^application\/x-bittorrent/i.test(type) || isBencoded(await reply.start());
}

async function wholeOf(reply: Reply, maxBytes: number, what: string, scope: Scope): Promise<Buffer> {
  const tooLarge = () => new WebError('NO_FILE', `it sends more than ${maxBytes} bytes, too many for ${what}`);
  const { range, file } = reply;
  if ((file.size ?? 0) > maxBytes) throw tooLarge();
  if (range && range.end - range.start !== file.size) throw new WebError('NO_FILE', `it sends only a part of ${what}`);
  const timer = scope.after(LONGEST_FETCH_MS, () => reply.close());
  try {
    const body = await reply.peek(maxBytes + 1);
    const decoded = await decodedStart(body, file.encoding ?? '', maxBytes + 1).catch((cause) => {
      throw new WebError('NO_FILE', 'it sends a reply that cannot be decompressed', { cause });
    });
    if (Math.max(body.length, decoded.length) > maxBytes) throw tooLarge();
    return decoded;
  } catch (error) {
    const isLate = reply.isClosed && !scope.isClosed && !(error instanceof WebError);
    throw isLate ? new WebError('NO_FILE', `it takes too long to send ${what}`) : error;
  } finally {
    timer.cancel();
  }
}
