import { pieceBytes } from '../../bittorrent/content-layout.ts';
import type { Download } from '../swarm/download.ts';
import type { FileStatus } from './peer-control.ts';

export interface FilesPage {
  readonly files: FileStatus[];
  readonly total: number;
  /** `after` for the next page; null on the last. */
  readonly next: number | null;
}

/**
 * Returns a page of the file list with the verified bytes of each file. Pad files and links are skipped: they need no download.
 */
export function fileViews(download: Download, after: number, limit: number): FilesPage {
  const { info, unwanted } = download;
  const places = [...info.files.keys()].filter((place) => info.files[place].kind === 'file');
  const page = places.slice(after, after + limit).map((place) => {
    const { path, length, offset } = info.files[place];
    return {
      path: path.join('/'),
      size: length,
      bytesDone: bytesThere(download, offset, offset + length),
      isWanted: !unwanted.has(place),
    };
  });
  const end = after + page.length;
  return { files: page, total: places.length, next: end < places.length ? end : null };
}

/** Returns how many bytes of a range of the content are complete and verified. @param to end of the range, exclusive */
export function bytesThere({ info, have }: Pick<Download, 'info' | 'have'>, from: number, to: number): number {
  let there = 0;
  for (let piece = Math.floor(from / info.pieceLength); piece * info.pieceLength < to; piece++) {
    if (!have.has(piece)) continue;
    const begin = piece * info.pieceLength;
    there += Math.min(to, begin + pieceBytes(info, piece)) - Math.max(from, begin);
  }
  return there;
}
