import { MAX_METAINFO_BYTES } from '../../../bittorrent/metainfo.ts';
import { HttpError } from '../../../net/http/http-error.ts';
import { decompress, readBody } from '../../../net/http/reply-body.ts';
import { withTimeLimits } from '../../../net/http/time-limits.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { WebClient } from './web-client.ts';
import { asWebError, statusError, WebError } from './web-error.ts';

/** The server may be silent this long, and may take this long in all. */
export const SILENCE_MS = 30_000;
export const LONGEST_FETCH_MS = 10 * 60_000;
/** A link of `share --link` then sends its torrent instead of its file or page. */
const ACCEPT = 'application/x-bittorrent, */*;q=0.1';

/**
 * Downloads a torrent file from a URL that the user typed.
 * @throws {WebError} or the reason of `cancel`
 */
export async function fetchTorrent(url: URL, cancel: AbortSignal | undefined, scope: Scope): Promise<Uint8Array> {
  const client = new WebClient();
  const limits = { timeoutMs: LONGEST_FETCH_MS, silenceMs: SILENCE_MS, signal: cancel };
  try {
    return await withTimeLimits(scope, limits, async (signal, onData) => {
      const { status, response } = await client.get({ url, namedBy: 'user' }, { signal, accept: ACCEPT });
      if (status !== 200) throw statusError(status);
      const body = await readBody(response, MAX_METAINFO_BYTES, onData);
      // Some servers store torrents compressed, and send them so whatever we accept.
      return response.headers['content-encoding'] === 'gzip' ? await decompress(body, MAX_METAINFO_BYTES) : body;
    });
  } catch (error) {
    const isTooLarge = error instanceof HttpError && error.code === 'TOO_LARGE';
    throw isTooLarge ? new WebError('NO_FILE', `it ${error.message}, too many for a torrent file`) : asWebError(error);
  } finally {
    client.close();
  }
}
