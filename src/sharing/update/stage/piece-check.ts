import { createHash } from 'node:crypto';
import { type FileSpan, fileSpans, pieceBytes, piecesOf } from '../../../bittorrent/content-layout.ts';
import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { hashChunk } from '../../../peer/base/manifest/chunker.ts';
import { type Manifest, ZEROS } from '../../../peer/base/manifest/manifest.ts';
import { areZeros } from '../../../peer/disk/holes.ts';
import { hashOfPiece, isZeroPiece } from '../../../peer/store/base/piece-hash.ts';

/** Fills `into` from a file, given by its index. Returns false if it cannot. */
export type ReadFile = (index: number, offset: number, into: Uint8Array) => boolean;

/** Returns whether a range of a file, given by its index, is known to be a hole. */
export type HasHole = (index: number, offset: number, length: number) => boolean;

/** Longer ranges are read in several steps. */
const STEP_BYTES = 4 * 1024 * 1024;
let scratch = Buffer.alloc(0);

export function spansOf(info: ContentInfo, piece: number): FileSpan[] {
  const start = piece * info.pieceLength;
  return fileSpans(info.files, start, start + pieceBytes(info, piece));
}

/** Calls `visit` for consecutive parts of a range, with memory that is valid during the call. @returns false if `visit` does */
export function inSteps(offset: number, length: number, visit: (offset: number, bytes: Buffer) => boolean): boolean {
  const step = Math.min(length, STEP_BYTES);
  if (scratch.length < step) scratch = Buffer.allocUnsafeSlow(step);
  for (let at = 0; at < length; at += step) {
    if (!visit(offset + at, scratch.subarray(0, Math.min(step, length - at)))) return false;
  }
  return true;
}

export function isPieceRight(info: ContentInfo, piece: number, read: ReadFile, hasHole: HasHole): boolean {
  const isEmpty = ({ file, offset, length }: FileSpan) => !info.files.isStored(file) || hasHole(file, offset, length);
  if (isZeroPiece(info, piece) && spansOf(info, piece).every(isEmpty)) return true;
  const sha1 = createHash('sha1');
  const isRead = spansOf(info, piece).every(({ file, offset, length }) =>
    inSteps(offset, length, (at, bytes) => {
      if (!info.files.isStored(file)) bytes.fill(0);
      else if (!read(file, at, bytes)) return false;
      sha1.update(bytes);
      return true;
    }),
  );
  return isRead && sha1.digest().equals(hashOfPiece(info, piece));
}

interface Published {
  readonly info: ContentInfo;
  readonly manifest: Manifest | undefined;
}

/** Reads a file of the right length, and returns whether it is known to be as it was published. */
export function hasPublishedBytes(version: Published, index: number, read: ReadFile, hasHole: HasHole): boolean {
  const { info } = version;
  // A piece also fails if the user has edited a neighbour.
  return (
    piecesOf(info, index).every((piece) => isPieceRight(info, piece, read, hasHole)) ||
    hasChunks(version, index, read, hasHole)
  );
}

/** The author of a manifest could only make an edit pass that it knew beforehand, byte for byte. */
function hasChunks({ info, manifest }: Published, index: number, read: ReadFile, hasHole: HasHole): boolean {
  if (!manifest) return false;
  const { first, offsets, lengths, hashes } = manifest.chunks;
  const start = info.files.offsetOf(index);
  const hasZeros = (offset: number, bytes: Uint8Array) =>
    hasHole(index, offset, bytes.length) || (read(index, offset, bytes) && areZeros(bytes));
  for (let chunk = first[index]; chunk < first[index + 1]; chunk++) {
    const offset = offsets[chunk] - start;
    if (hashes[chunk] === ZEROS) {
      if (!inSteps(offset, lengths[chunk], hasZeros)) return false;
    } else {
      const bytes = Buffer.allocUnsafe(lengths[chunk]);
      if (!read(index, offset, bytes) || hashChunk(bytes) !== hashes[chunk]) return false;
    }
  }
  return first[index + 1] > first[index];
}
