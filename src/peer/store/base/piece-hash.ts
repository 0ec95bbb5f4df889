import { createHash, hash } from 'node:crypto';
import { pieceBytes } from '../../../bittorrent/content-layout.ts';
import { type ContentInfo, PIECE_HASH_BYTES } from '../../../bittorrent/metainfo.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import { areKnownZeros } from '../../base/zeros.ts';

const ZERO_STEP = new Uint8Array(64 * 1024);
/** By the number of zeros. Nearly all piece lengths are one of a few powers of two. */
const zeroHashes = new RecentMap<number, Buffer>(32);

/** Returns the SHA-1 that the torrent gives for a piece: a view of 20 bytes. */
export function hashOfPiece({ pieceHashes }: ContentInfo, piece: number): Uint8Array {
  return pieceHashes.subarray(piece * PIECE_HASH_BYTES, (piece + 1) * PIECE_HASH_BYTES);
}

/** Returns whether bytes have this SHA-1. */
export function hasHash(bytes: Uint8Array, expected: Uint8Array): boolean {
  return (areKnownZeros(bytes) ? hashOfZeros(bytes.length) : hash('sha1', bytes, 'buffer')).equals(expected);
}

/** Returns whether the torrent says that a piece is all zeros. A short last piece never counts, as that would cost a hash of its own. */
export function isZeroPiece(info: ContentInfo, piece: number): boolean {
  return pieceBytes(info, piece) === info.pieceLength && hashOfZeros(info.pieceLength).equals(hashOfPiece(info, piece));
}

/** Returns the SHA-1 of this many zeros, which must not be changed. */
export function hashOfZeros(length: number): Buffer {
  let digest = zeroHashes.get(length);
  if (!digest) {
    const sha1 = createHash('sha1');
    for (let at = 0; at < length; at += ZERO_STEP.length) sha1.update(ZERO_STEP.subarray(0, length - at));
    digest = sha1.digest();
    zeroHashes.set(length, digest);
  }
  return digest;
}
