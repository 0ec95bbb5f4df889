import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { MAX_METAINFO_BYTES } from '../../../bittorrent/metainfo.ts';
import { Scope } from '../../../runtime/scope.ts';
import { WebClient } from './web-client.ts';
import { statusError, WebError } from './web-error.ts';

/** The server may be silent this long, and may take this long in all. */
export const SILENCE_MS = 30_000;
export const LONGEST_FETCH_MS = 10 * 60_000;
/** A link of `share --link` then sends its torrent instead of its file or page. */
const ACCEPT = 'application/x-bittorrent, */*;q=0.1';

/**
 * Downloads a torrent file from a URL that the user typed.
 * @throws {WebError} or the reason of `cancel`
 */
export async function fetchTorrent(url: URL, cancel?: AbortSignal, _scope: Scope = Scope.root()): Promise<Uint8Array> {
  const client = new WebClient();
  const stop = new AbortController();
  const signal = cancel ? AbortSignal.any([stop.signal, cancel]) : stop.signal;
  const giveUp = (ms: number, why: string) => setTimeout(() => stop.abort(new WebError('UNREACHABLE', why)), ms);
  const silence = giveUp(SILENCE_MS, `it sent nothing for ${SILENCE_MS / 1_000} seconds`);
  const deadline = giveUp(LONGEST_FETCH_MS, `it takes more than ${LONGEST_FETCH_MS / 60_000} minutes`);
  try {
    const { response } = await client.get({ url, namedBy: 'user' }, { signal, accept: ACCEPT });
    if (response.statusCode !== 200) throw statusError(response.statusCode ?? 0);
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of response) {
      silence.refresh();
      chunks.push(chunk);
      bytes += chunk.length;
      if (Math.max(bytes, Number(response.headers['content-length'] ?? 0)) > MAX_METAINFO_BYTES) {
        throw new WebError('NO_FILE', `it sends more than ${MAX_METAINFO_BYTES} bytes, too many for a torrent file`);
      }
    }
    const body = Buffer.concat(chunks);
    // Some servers store torrents compressed, and send them so whatever we accept.
    if (response.headers['content-encoding'] !== 'gzip') return body;
    return await promisify(gunzip)(body, { maxOutputLength: MAX_METAINFO_BYTES });
  } catch (cause) {
    signal.throwIfAborted();
    if (cause instanceof WebError) throw cause;
    throw new WebError('FAILED', `its reply is damaged or incomplete (${(cause as NodeJS.ErrnoException).code})`, {
      cause,
    });
  } finally {
    clearTimeout(silence);
    clearTimeout(deadline);
    client.close();
  }
}
