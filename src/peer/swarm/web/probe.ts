import { fileSpans, pieceBytes } from '../../../bittorrent/content-layout.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { PieceSet } from '../../base/bitfield.ts';
import type { DownloadStatus } from '../download-status.ts';
import { LookUpQueue } from './look-up-queue.ts';
import { WebClient } from './web-client.ts';
import { WebReader } from './web-reader.ts';

/** All peers of a process share its resolver. */
const lookUps = new LookUpQueue();

/**
 * Returns a file that we need and a mirror may have; undefined if there is none. It starts at a random piece, so large
 * files are the most likely: mirrors of other releases often have the same small ones.
 */
export function fileToProbe({ info, picker, scope }: DownloadStatus, offered: PieceSet): number | undefined {
  const { files, pieceCount, pieceLength } = info;
  const first = Math.floor(scope.random.next() * pieceCount);
  for (let i = 0; i < pieceCount; i++) {
    const piece = (first + i) % pieceCount;
    if (!picker.needs(piece) || !offered.has(piece)) continue;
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
  const client = new WebClient((target, signal) => lookUps.addressesOf(target, signal));
  scope.defer(() => client.close());
  const reader = new WebReader({ client, sizeOf: () => size, urlOf: () => url, answered() {}, received() {} }, scope);
  await reader.read(0, 0, 1);
}
