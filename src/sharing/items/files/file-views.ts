import { pieceBytes } from '../../../bittorrent/content-layout.ts';
import type { FileConditions } from '../../../peer/store/messages/storage-messages.ts';
import type { Download } from '../../../peer/swarm/download.ts';
import type { FileStatus } from '../../base/peer-control.ts';

export interface FilesPage {
  readonly files: FileStatus[];
  readonly total: number;
  /** `after` for the next page; null on the last. */
  readonly next: number | null;
}

/**
 * Returns a page of the file list with the verified bytes of each file. Pad files and links are skipped: they need no download.
 */
export function fileViews(download: Download, after: number, limit: number, conditions?: FileConditions): FilesPage {
  const { info, unwanted } = download;
  const indexes = info.files.where((index) => info.files.isStored(index));
  const page = indexes.slice(after, after + limit).map((index) => {
    const path = info.files.pathOf(index);
    const length = info.files.lengthOf(index);
    return {
      path: path.join('/'),
      size: length,
      bytesDone: bytesOfFile(download, index, conditions),
      isWanted: !unwanted.has(index),
    };
  });
  const end = after + page.length;
  return { files: page, total: indexes.length, next: end < indexes.length ? end : null };
}

/** Returns the verified bytes of a file. An untouched one is whole, even if an edited neighbour has spoiled their piece. */
export function bytesOfFile(download: Download, index: number, conditions?: FileConditions): number {
  const offset = download.info.files.offsetOf(index);
  const length = download.info.files.lengthOf(index);
  return conditions?.get(index)?.state === 'untouched' ? length : bytesThere(download, offset, offset + length);
}

/** Returns how many bytes of a range of the content are complete and verified. @param to end of the range, exclusive */
function bytesThere({ info, have }: Pick<Download, 'info' | 'have'>, from: number, to: number): number {
  let there = 0;
  for (let piece = Math.floor(from / info.pieceLength); piece * info.pieceLength < to; piece++) {
    if (!have.has(piece)) continue;
    const begin = piece * info.pieceLength;
    there += Math.min(to, begin + pieceBytes(info, piece)) - Math.max(from, begin);
  }
  return there;
}
