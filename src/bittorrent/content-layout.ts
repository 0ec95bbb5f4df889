// The layout of a torrent (BEP 3): its files are concatenated, and the result is split into pieces of equal length. Pad
// files (BEP 47) are zeros between the files, which give a file a certain position in its first piece. They are never
// written to disk.

import { CodedError } from '../runtime/coded-error.ts';
import { LIST_LIMITS } from './list-limits.ts';
import { joinLists } from './stretches.ts';
import { checkPaths, type PathRules } from './torrent-paths.ts';

/** Longer pieces are refused, because each piece is verified in memory. */
export const MAX_PIECE_LENGTH = 512 * 1024 * 1024;
export const MAX_FILES = LIST_LIMITS.files;
/** The hashes of more pieces would not fit into the largest torrent file that is accepted. */
export const MAX_PIECES = 800_000;

/**
 * - `file`: bytes on disk.
 * - `pad`: zeros that are not stored on disk (BEP 47).
 * - `link`: a symbolic link (BEP 47), which has no bytes. It is never created, because a stranger chose its target.
 */
export type FileKind = 'file' | 'pad' | 'link';

export interface ContentFile {
  /**
   * Names relative to the download folder. In a folder torrent the first is the torrent's name. Meaningless for pad
   * files.
   */
  readonly path: readonly string[];
  /** The path in the torrent, if `path` had to be changed because the system or the disk cannot store it. */
  readonly torrentPath?: readonly string[];
  /** In bytes. */
  readonly length: number;
  /** Position of the file's first byte in the torrent. */
  readonly offset: number;
  readonly kind: FileKind;
  readonly executable: boolean;
}

/** A file of a new torrent, before it is laid out. */
export interface SourceFile {
  /** Path inside the torrent's folder. Empty if the torrent is a single file. */
  readonly path: readonly string[];
  /** Bytes. */
  readonly length: number;
  readonly executable?: boolean;
  /** See `padFile`. */
  readonly isPad?: boolean;
}

export interface ContentLayout {
  readonly name: string;
  /** Whether the torrent is a folder, which may contain only one file. */
  readonly isFolder: boolean;
  /** Sorted by offset, without gaps. */
  readonly files: readonly ContentFile[];
  /** Total length in bytes, including pad files. */
  readonly size: number;
  /** Length of each piece in bytes. The last one may be shorter. */
  readonly pieceLength: number;
  readonly pieceCount: number;
}

export type ContentLayoutErrorCode = 'INVALID_PIECE_LENGTH' | 'TOO_MANY_PIECES' | 'TOO_MANY_FILES' | 'INVALID_LENGTH';

export class ContentLayoutError extends CodedError<ContentLayoutErrorCode> {
  override readonly name = 'ContentLayoutError';
}

/** Returns the length of a piece in bytes. The piece must exist. */
export function pieceBytes(layout: ContentLayout, piece: number): number {
  return Math.min(layout.pieceLength, layout.size - piece * layout.pieceLength);
}

const NO_PADS: readonly ContentFile[] = [];
const padsByFiles = new WeakMap<readonly ContentFile[], readonly ContentFile[]>();

/** Returns the pad files of a torrent, in order. */
export function padsOf({ files }: Pick<ContentLayout, 'files'>): readonly ContentFile[] {
  if (files.length < 2) return files[0]?.kind === 'pad' ? files : NO_PADS;
  let pads = padsByFiles.get(files);
  if (!pads) {
    pads = padsAmong(files);
    padsByFiles.set(files, pads);
  }
  return pads;
}

/** `filter` takes three times as long. */
function padsAmong(files: readonly ContentFile[]): ContentFile[] {
  const pads: ContentFile[] = [];
  for (let index = 0; index < files.length; index++) if (files[index].kind === 'pad') pads.push(files[index]);
  return pads;
}

/** Returns the size that users see: that of the files without the pad files. */
export function contentBytes(layout: ContentLayout): number {
  return padsOf(layout).reduce((bytes, pad) => bytes - pad.length, layout.size);
}

/** Returns the bytes in a set of `count` pieces, without pad files. */
export function bytesIn(layout: ContentLayout, count: number, has: (piece: number) => boolean): number {
  const { pieceLength, pieceCount, size } = layout;
  let bytes = count * pieceLength;
  if (pieceCount > 0 && has(pieceCount - 1)) bytes -= pieceCount * pieceLength - size;
  for (const { offset, length } of padsOf(layout)) {
    for (let piece = Math.floor(offset / pieceLength); piece * pieceLength < offset + length; piece++) {
      const start = piece * pieceLength;
      if (has(piece)) bytes -= Math.min(offset + length, start + pieceLength) - Math.max(offset, start);
    }
  }
  return bytes;
}

/** Returns the parts of a piece that lie in pad files. `begin` is a position in the piece. */
export function padsIn(layout: ContentLayout, piece: number): { begin: number; length: number }[] {
  const pads = padsOf(layout);
  const start = piece * layout.pieceLength;
  return fileSpans(pads, start, start + layout.pieceLength).map(({ file, offset, length }) => ({
    begin: pads[file].offset + offset - start,
    length,
  }));
}

/** Returns the pieces that contain bytes of a file, in order. @param index in `files` */
export function piecesOf({ files, pieceLength }: ContentLayout, index: number): number[] {
  const { offset, length } = files[index];
  const first = Math.floor(offset / pieceLength);
  const end = length === 0 ? first : Math.ceil((offset + length) / pieceLength);
  // Most files of a large folder lie in one piece, and `Array.from` is slow.
  return end === first + 1 ? [first] : Array.from({ length: end - first }, (_, i) => first + i);
}

/**
 * Computes the layout of a torrent from its files.
 * @throws {ContentLayoutError}
 */
export function layOut(
  name: string,
  isFolder: boolean,
  files: readonly Omit<ContentFile, 'offset'>[],
  pieceLength: number,
): ContentLayout {
  const placed = new PlacedFiles();
  for (const file of files) placed.add(file);
  return placed.layOut(name, isFolder, pieceLength);
}

/** Gives the files of a torrent their offsets, one after the other. */
export class PlacedFiles {
  /** Stretches of an earlier layout, and between them the added files. They are joined in one step. */
  readonly #parts: ContentFile[][] = [[]];
  #count = 0;
  #size = 0;
  /** The first file whose length is not a number of bytes, or makes the size too large. */
  #invalid: ContentFile | undefined;

  get count(): number {
    return this.#count;
  }

  add({ path, length, kind, executable }: Omit<ContentFile, 'offset'>): void {
    const file = { path, length, offset: this.#size, kind, executable };
    this.#parts[this.#parts.length - 1].push(file);
    this.#count++;
    this.#size += length;
    if (!Number.isSafeInteger(length) || length < 0 || !Number.isSafeInteger(this.#size)) this.#invalid ??= file;
  }

  /** Adds at least one file of another layout. They stay the same objects if their offsets are the same. */
  copy(files: readonly ContentFile[], first: number, end: number): void {
    if (files[first].offset !== this.#size) {
      for (let index = first; index < end; index++) this.add(files[index]);
      return;
    }
    this.#parts.push(files.slice(first, end), []);
    this.#count += end - first;
    this.#size = files[end - 1].offset + files[end - 1].length;
  }

  /** @throws {ContentLayoutError} */
  layOut(name: string, isFolder: boolean, pieceLength: number): ContentLayout {
    if (!Number.isSafeInteger(pieceLength) || pieceLength < 1 || pieceLength > MAX_PIECE_LENGTH) {
      throw new ContentLayoutError(
        'INVALID_PIECE_LENGTH',
        `the torrent has pieces of ${pieceLength} bytes; 1 to ${MAX_PIECE_LENGTH} are allowed`,
      );
    }
    if (this.#count > MAX_FILES) {
      throw new ContentLayoutError('TOO_MANY_FILES', `${this.#count} files; at most ${MAX_FILES} are allowed`);
    }
    if (this.#invalid) {
      const { offset, length } = this.#invalid;
      throw new ContentLayoutError('INVALID_LENGTH', `the file at byte ${offset} has an invalid length, ${length}`);
    }
    const size = this.#size;
    const pieceCount = Math.ceil(size / pieceLength);
    if (pieceCount > MAX_PIECES) {
      throw new ContentLayoutError(
        'TOO_MANY_PIECES',
        `${size} bytes make ${pieceCount} pieces of ${pieceLength}; at most ${MAX_PIECES} are allowed: use longer pieces`,
      );
    }
    return { name, isFolder, files: joinLists(this.#parts), size, pieceLength, pieceCount };
  }
}

/** Returns the paths of all files that are stored on disk, or the path of the folder if there are none. */
export function pathsOnDisk(layout: ContentLayout): (readonly string[])[] {
  const paths = layout.files.filter((file) => file.kind === 'file').map((file) => file.path);
  return paths.length > 0 ? paths : [[layout.name]];
}

/**
 * Checks the paths of a torrent's files.
 * @param newPaths if given, all other paths were in one torrent that has passed this check, so they are compared only
 *   with these
 * @throws {TorrentPathError}
 */
export function checkLayout(layout: ContentLayout, rules: PathRules, newPaths?: ReadonlySet<readonly string[]>): void {
  if (newPaths?.size !== 0) checkPaths(pathsOnDisk(layout), rules, newPaths);
}

/**
 * Returns the index of the file that contains the byte at `offset`; `files.length` if the offset is beyond the last
 * file.
 */
export function fileAt(files: readonly ContentFile[], offset: number): number {
  let low = 0;
  let high = files.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (files[middle].offset + files[middle].length <= offset) low = middle + 1;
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
export function fileSpans(files: readonly ContentFile[], start: number, end: number): FileSpan[] {
  const spans: FileSpan[] = [];
  for (let file = fileAt(files, start); file < files.length && files[file].offset < end; file++) {
    const { offset, length } = files[file];
    const from = Math.max(start, offset);
    const to = Math.min(end, offset + length);
    if (to > from) spans.push({ file, offset: from - offset, length: to - from });
  }
  return spans;
}
