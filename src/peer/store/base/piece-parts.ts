import { type FileSpan, fileSpans, pieceBytes } from '../../../bittorrent/content-layout.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';

/** Returns where a piece lies in its files, without the pad files. */
export function storedSpans(info: ContentInfo, piece: number): FileSpan[] {
  const first = piece * info.pieceLength;
  const spans = fileSpans(info.files, first, first + pieceBytes(info, piece));
  return spans.filter(({ file }) => info.files.isStored(file));
}

/** Cuts a piece into the bytes for each of its `storedSpans`. Copies nothing. */
export function partsOfPiece(info: ContentInfo, piece: number, bytes: Uint8Array): [FileSpan, Uint8Array][] {
  return storedSpans(info, piece).map((span) => {
    const start = info.files.offsetOf(span.file) + span.offset - piece * info.pieceLength;
    return [span, bytes.subarray(start, start + span.length)];
  });
}
