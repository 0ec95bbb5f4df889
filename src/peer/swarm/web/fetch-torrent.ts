import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { SHORT_LIST_LIMITS } from '../../../bittorrent/list-limits.ts';
import type { Metainfo } from '../../../bittorrent/metainfo.ts';
import { decompress, readBody } from '../../../net/http/reply-body.ts';
import { withTimeLimits } from '../../../net/http/time-limits.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { readMetainfo } from '../../store/base/local-metainfo.ts';
import { retryAfterMs } from './range-reply.ts';
import { WebClient } from './web-client.ts';
import { asWebError, SILENCE_MS, statusError, WebError } from './web-error.ts';

/** Several URLs are read at the same time, and even for a preview. Peers can still send a longer torrent. */
export const MAX_TORRENT_BYTES = SHORT_LIST_LIMITS.bytes;
const TORRENT_TIMEOUT_MS = 5 * 60_000;

/**
 * Fetches a torrent file from a URL that a stranger has named.
 * @throws {WebError} NO_FILE unless it has this info hash; the reason of the scope's signal
 */
export async function fetchTorrent(scope: Scope, url: URL, infoHash: Uint8Array): Promise<Metainfo> {
  const metainfo = parse(await fetchBytes(scope, url));
  const actual = formatInfoHash(metainfo.info.infoHash);
  if (actual === formatInfoHash(infoHash)) return metainfo;
  throw new WebError('NO_FILE', `it is another torrent, with the info hash ${actual}`);
}

async function fetchBytes(scope: Scope, url: URL): Promise<Uint8Array> {
  const client = new WebClient(scope);
  try {
    return await withTimeLimits(
      scope,
      { timeoutMs: TORRENT_TIMEOUT_MS, silenceMs: SILENCE_MS },
      async (signal, onData) => {
        const { status, response } = await client.get({ url }, { signal, mayDowngrade: true });
        if (status !== 200) throw statusError(status, retryAfterMs(response.headers, scope.clock.unixMs()));
        const body = await readBody(response, MAX_TORRENT_BYTES, onData);
        // Some torrent caches send gzip to everybody.
        return response.headers['content-encoding'] === 'gzip' ? await decompress(body, MAX_TORRENT_BYTES) : body;
      },
    );
  } catch (error) {
    throw asWebError(error);
  } finally {
    client.close();
  }
}

function parse(bytes: Uint8Array): Metainfo {
  try {
    return readMetainfo(bytes);
  } catch (cause) {
    throw new WebError('NO_FILE', `it is not a usable torrent (${(cause as Error).message})`, { cause });
  }
}
