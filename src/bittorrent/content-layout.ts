// The layout of a torrent (BEP 3): its files are concatenated, and the result is split into pieces of equal length. Pad
// files (BEP 47) are zeros between the files, which give a file a certain position in its first piece. They are never
// written to disk.

import type { FileTable } from './files/file-table.ts';
import { ContentLayoutError } from './files/table-builder.ts';
import { LIST_LIMITS } from './list-limits.ts';

/** Longer pieces are refused, because each piece is verified in memory. */
export const MAX_PIECE_LENGTH = 512 * 1024 * 1024;
export const MAX_FILES = LIST_LIMITS.files;
/** Their hashes take 16 MB. */
export const MAX_PIECES = 800_000;

export interface ContentLayout {
  readonly name: string;
  /** Whether the torrent is a folder, which may contain only one file. */
  readonly isFolder: boolean;
  readonly files: FileTable;
  /** Total length in bytes, including pad files. */
  readonly size: number;
  /** Length of each piece in bytes. The last one may be shorter. */
  readonly pieceLength: number;
  readonly pieceCount: number;
}

/** Returns the length of a piece in bytes. The piece must exist. */
export function pieceBytes(layout: ContentLayout, piece: number): number {
  return Math.min(layout.pieceLength, layout.size - piece * layout.pieceLength);
}

/** Returns whether a file is stored, and belongs to no piece. */
export function isEmptyFile({ files }: ContentLayout, index: number): boolean {
  return files.isStored(index) && files.lengthOf(index) === 0;
}

const NO_PADS: readonly number[] = [];
const padsByFiles = new WeakMap<FileTable, readonly number[]>();

/** Returns the indexes of the pad files of a torrent, in order. */
export function padsOf({ files }: Pick<ContentLayout, 'files'>): readonly number[] {
  if (files.length === 1 && files.isStored(0)) return NO_PADS;
  const pads = padsByFiles.get(files) ?? files.where((index) => files.kindOf(index) === 'pad');
  padsByFiles.set(files, pads);
  return pads;
}

/** Returns the size that users see: that of the files without the pad files. */
export function contentBytes(layout: ContentLayout): number {
  return padsOf(layout).reduce((bytes, pad) => bytes - layout.files.lengthOf(pad), layout.size);
}

/** Returns the bytes in a set of `count` pieces, without pad files. */
export function bytesIn(layout: ContentLayout, count: number, has: (piece: number) => boolean): number {
  const { pieceLength, pieceCount, size } = layout;
  let bytes = count * pieceLength;
  if (pieceCount > 0 && has(pieceCount - 1)) bytes -= pieceCount * pieceLength - size;
  for (const pad of padsOf(layout)) {
    const offset = layout.files.offsetOf(pad);
    const length = layout.files.lengthOf(pad);
    for (let piece = Math.floor(offset / pieceLength); piece * pieceLength < offset + length; piece++) {
      const start = piece * pieceLength;
      if (has(piece)) bytes -= Math.min(offset + length, start + pieceLength) - Math.max(offset, start);
    }
  }
  return bytes;
}

/** Returns the parts of a piece that lie in pad files. `begin` is a position in the piece. */
export function padsIn(layout: ContentLayout, piece: number): { begin: number; length: number }[] {
  if (padsOf(layout).length === 0) return [];
  const { files, pieceLength } = layout;
  const start = piece * pieceLength;
  return fileSpans(files, start, start + pieceLength)
    .filter(({ file }) => !files.isStored(file))
    .map(({ file, offset, length }) => ({ begin: files.offsetOf(file) + offset - start, length }));
}

/** Returns the pieces that contain bytes of a file, in order. @param index in `files` */
export function piecesOf({ files, pieceLength }: ContentLayout, index: number): number[] {
  const offset = files.offsetOf(index);
  const length = files.lengthOf(index);
  const first = Math.floor(offset / pieceLength);
  const end = length === 0 ? first : Math.ceil((offset + length) / pieceLength);
  // Most files of a large folder lie in one piece, and `Array.from` is slow.
  return end === first + 1 ? [first] : Array.from({ length: end - first }, (_, i) => first + i);
}

/**
 * Computes the layout of a torrent from its files.
 * @throws {ContentLayoutError}
 */
export function layOut(files: FileTable, isFolder: boolean, pieceLength: number): ContentLayout {
  if (!Number.isSafeInteger(pieceLength) || pieceLength < 1 || pieceLength > MAX_PIECE_LENGTH) {
    throw new ContentLayoutError(
      'INVALID_PIECE_LENGTH',
      `the torrent has pieces of ${pieceLength} bytes; 1 to ${MAX_PIECE_LENGTH} are allowed`,
    );
  }
  const { size } = files;
  const pieceCount = Math.ceil(size / pieceLength);
  if (pieceCount > MAX_PIECES) {
    throw new ContentLayoutError(
      'TOO_MANY_PIECES',
      `${size} bytes make ${pieceCount} pieces of ${pieceLength}; at most ${MAX_PIECES} are allowed: use longer pieces`,
    );
  }
  return { name: files.top, isFolder, files, size, pieceLength, pieceCount };
}

/**
 * Returns the index of the file that contains the byte at `offset`; `files.length` if the offset is beyond the last
 * file.
 */
export function fileAt(files: FileTable, offset: number): number {
  let low = 0;
  let high = files.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (files.offsetOf(middle + 1) <= offset) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** A range of bytes within one file. */
export interface FileSpan {
  /** Index in `files`. */
  readonly file: number;
  /** Relative to the start of the file. */
  readonly offset: number;
  /** At least 1. */
  readonly length: number;
}

/** Splits the range [start, end) of the torrent into ranges within its files, in order. Includes pad files. */
export function fileSpans(files: FileTable, start: number, end: number): FileSpan[] {
  const spans: FileSpan[] = [];
  for (let file = fileAt(files, start); file < files.length && files.offsetOf(file) < end; file++) {
    const offset = files.offsetOf(file);
    const from = Math.max(start, offset);
    const to = Math.min(end, files.offsetOf(file + 1));
    if (to > from) spans.push({ file, offset: from - offset, length: to - from });
  }
  return spans;
}
