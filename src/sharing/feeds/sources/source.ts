// Reads a source of any kind, and fetches its torrents.

import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { MAX_METAINFO_BYTES } from '../../../bittorrent/metainfo.ts';
import { isWebUrl } from '../../../peer/base/web-url.ts';
import { findWanted, type WantedContent, wantedTorrent } from '../../../peer/content/wanted-content.ts';
import type { Discovery } from '../../../peer/discovery/discovery.ts';
import { WebError } from '../../../peer/swarm/web/web-error.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { isAnyUrl, shownSource } from '../../base/feed-source.ts';
import { PeerError } from '../../base/peer-error.ts';
import { SITE_SILENCE_MS } from '../limits.ts';
import { fetchPublished, readCatalogue } from './catalogue.ts';
import { fetchBytes } from './fetch-bytes.ts';
import { readFolder } from './folder.ts';
import type { Listed, Position, Reading, SourceAccess } from './reading.ts';
import { readSite } from './site.ts';

/** Another attempt would fail in the same way. */
export class UnusableError extends PeerError {
  constructor(message: string) {
    super('UNUSABLE', message);
  }
}

/** @param last undefined for the first reading @throws {PeerError} BAD_FEED; the reason of the scope's signal */
export async function readSource(access: SourceAccess, last: Position | undefined): Promise<Reading> {
  const { source, scope } = access;
  const bad = (why: string, cause?: unknown) =>
    new PeerError('BAD_FEED', `the feed ${shownSource(source)} cannot be read: ${why}`, { cause });
  if (isAnyUrl(source) && !(isWebUrl(source) && URL.canParse(source))) {
    throw bad('give a complete URL that begins with http:// or https://, or the path of a folder');
  }
  try {
    if (last?.kind === 'catalogue') return await readCatalogue(access, last);
    if (last?.kind === 'folder') return await readFolder(access, last);
    return await (isWebUrl(source) ? readSite(access, last) : readFolder(access, undefined));
  } catch (error) {
    scope.signal.throwIfAborted();
    throw bad(isWebUrl(source) ? webProblem(error as Error) : folderProblem(error as Error), error);
  }
}

/** @throws {UnusableError}; any other error may pass. The message is a clause without secrets */
export async function fetchWanted(
  access: SourceAccess,
  position: Position,
  { link, sha1 }: Listed,
  { directory, network }: Discovery,
): Promise<WantedContent> {
  try {
    if (position.kind === 'catalogue' && sha1 !== null) {
      const wanted = wantedTorrent(await fetchPublished(access, position, sha1), 'the reply');
      if (formatInfoHash(wanted.infoHash) !== sha1) throw new WebError('FAILED', 'it sends another torrent');
      return wanted;
    }
    if (link === null) throw new UnusableError('it has no torrent file on a web server, and no magnet link');
    if (position.kind === 'folder' || /^magnet:/i.test(link)) return await findWanted(link, directory, network);
    const asking = { maxBytes: MAX_METAINFO_BYTES, silenceMs: SITE_SILENCE_MS, namedBy: position.server };
    return wantedTorrent((await fetchBytes(access, link, asking)).bytes!, 'the reply');
  } catch (error) {
    if (error instanceof WebError) error.message = `its torrent file cannot be fetched: ${error.message}`;
    const { cause, message } = error as Error;
    if (codeOf(cause) === 'UNSUPPORTED_VERSION') {
      throw new UnusableError(`it cannot be downloaded: ${(cause as Error).message}`);
    }
    throw codeOf(error) === 'BAD_MAGNET' ? new UnusableError((cause as Error)?.message ?? message) : error;
  }
}

function webProblem(error: Error): string {
  const status = error instanceof WebError ? error.status : undefined;
  if (status === 401 || status === 403) return `${error.message}; check that the URL has a valid passkey`;
  return status === 404 ? `${error.message}; check the URL` : error.message;
}

function folderProblem(error: Error): string {
  const isMissing = codeOf(error) === 'ENOENT' || codeOf(error) === 'ENOTDIR';
  return isMissing ? 'it is no folder; a URL must begin with http:// or https://' : fileProblem(error);
}
