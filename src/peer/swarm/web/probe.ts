import { fileSpans, pieceBytes } from '../../../bittorrent/content-layout.ts';
import { addressesOf, type LookUp } from '../../../net/http/connection-pool.ts';
import { literalAddressOf } from '../../../net/http/http-client.ts';
import { ConcurrencyLimit } from '../../../runtime/concurrency-limit.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { PieceSet } from '../../base/bitfield.ts';
import type { DownloadStatus } from '../download-status.ts';
import { WebClient } from './web-client.ts';
import { WebReader } from './web-reader.ts';

/** libuv gives look-ups half of its threads. The launcher asks for enough of them to leave two for trackers. */
const MAX_LOOK_UPS = Math.max(2, Math.floor((Number(process.env.UV_THREADPOOL_SIZE) || 0) / 2) - 2);
/** All peers of a process share its resolver, and cannot cancel a look-up that waits there. So probes wait here. */
const lookUps = new ConcurrencyLimit(MAX_LOOK_UPS);

const lookUp: LookUp = (url, signal) =>
  literalAddressOf(url) === undefined ? lookUps.run(signal, () => addressesOf(url)) : addressesOf(url);

/**
 * Returns a file that we need and a mirror may have; undefined if there is none. It starts at a random piece, so large
 * files are the most likely: mirrors of other releases often have the same small ones.
 */
export function fileToProbe({ info, picker, scope }: DownloadStatus, available: PieceSet): number | undefined {
  const { files, pieceCount, pieceLength } = info;
  const first = Math.floor(scope.random.next() * pieceCount);
  for (let i = 0; i < pieceCount; i++) {
    const piece = (first + i) % pieceCount;
    if (!picker.needs(piece) || !available.has(piece)) continue;
    const start = piece * pieceLength;
    const spans = fileSpans(files, start, start + pieceBytes(info, piece));
    const [longest] = spans.filter(({ file }) => files.isStored(file)).sort((a, b) => b.length - a.length);
    if (longest) return longest.file;
  }
  return undefined;
}

/**
 * Reads the first byte of a file, which even a server without ranges sends immediately. It has no time limit. Closing
 * the scope ends the request and its connection.
 * @param size of the file according to the torrent
 * @throws {WebError}
 */
export async function probe(scope: Scope, url: URL, size: number): Promise<void> {
  const client = new WebClient(scope, lookUp);
  scope.defer(() => client.close());
  const reader = new WebReader({ client, sizeOf: () => size, urlOf: () => url, answered() {}, received() {} }, scope);
  await reader.read(0, 0, 1);
}
