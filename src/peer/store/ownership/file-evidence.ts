// MADE identifies a file by its birth time. Without an exact one (exFAT, FUSE, a kernel without `statx`), it uses the
// inode number, which changes with a mount and is reused. A file at a path in MADE then counts as:
//
// - this peer's, if it has the times that were recorded last.
// - `resumed`, if it looks like a partial download. Only its zeros are overwritten, and it is deleted only if every byte
//   is verified or zero.
// - the user's otherwise.
//
// So two kinds of user's file are mistaken for the download's there. One has the same length and times, to the second.
// The other, only after a kill, is empty, or has the same length and data in at most one whole piece.

import { type ContentLayout, pieceBytes, piecesOf } from '../../../bittorrent/content-layout.ts';
import { BLOCK_BYTES } from '../../../bittorrent/peer-wire.ts';
import type { Bitfield } from '../../base/bitfield.ts';
import type { ByteRange, FileLayer } from '../../disk/file-layer.ts';
import type { PartNames } from '../base/part-names.ts';

/**
 * A file that this peer did not create counts as a partial download if this many consecutive bytes are correct. Fewer could match
 * by chance: two texts may end alike, and the author of a torrent chooses its piece length.
 */
export const PROOF_BYTES = 16 * 1024;
/** Bytes that are read at a time to see whether they are zeros. */
const SCAN_BYTES = 128 * 1024;

/** What the bytes of a file say about whose it is. Methods take the file's index in the torrent, and throw `FileError`. */
export class FileEvidence {
  readonly #info: ContentLayout;
  readonly #files: FileLayer;
  readonly #names: PartNames;
  /** Pieces that were verified. */
  readonly #have: Bitfield;

  constructor(info: ContentLayout, files: FileLayer, names: PartNames, have: Bitfield) {
    this.#info = info;
    this.#files = files;
    this.#names = names;
    this.#have = have;
  }

  hasPiece(index: number): boolean {
    return piecesOf(this.#info, index).some((piece) => this.#have.has(piece));
  }

  /** Returns whether enough of a file is correct to rule out chance. */
  isBegun(index: number): boolean {
    const bytes = new Uint8Array(PROOF_BYTES);
    return piecesOf(this.#info, index).some((piece) => {
      if (!this.#have.has(piece)) return false;
      const { start, end } = this.#part(index, piece);
      if (end - start < PROOF_BYTES) return false;
      this.#files.read(this.#names.path(index), start, bytes);
      // A run of one repeated byte, such as a hole, proves nothing: unrelated files contain those too.
      return bytes.some((byte) => byte !== bytes[0]);
    });
  }

  /**
   * Returns whether a file is another version of the torrent's file: a wrong part of it has no gap.
   * @param isEdited false if a piece that the file shares with others may be wrong because of them; `requireGap` compares it later
   */
  hasOtherData(index: number, isEdited: boolean): boolean {
    const length = this.#files.length(this.#names.path(index)) ?? 0;
    return piecesOf(this.#info, index).some((piece) => {
      if (this.#have.has(piece)) return false;
      const part = this.#part(index, piece);
      const isShared = part.end - part.start < pieceBytes(this.#info, piece);
      const mayBeRight = isShared && !isEdited && part.end <= length;
      return !mayBeRight && !this.#hasGap(index, part, length);
    });
  }

  /**
   * Finds the parts of a file that are neither verified nor empty. The file must have its full length.
   * @returns for each of them, whether it is a whole piece. If not, its bytes may be right, and those of another file wrong
   */
  *unknownParts(index: number): Generator<boolean> {
    const [bytes, zeros] = [Buffer.allocUnsafe(SCAN_BYTES), Buffer.alloc(SCAN_BYTES)];
    for (const piece of piecesOf(this.#info, index)) {
      if (this.#have.has(piece)) continue;
      const { start, end } = this.#part(index, piece);
      for (let at = start; at < end; at += SCAN_BYTES) {
        const length = Math.min(SCAN_BYTES, end - at);
        this.#files.read(this.#names.path(index), at, bytes.subarray(0, length));
        if (bytes.compare(zeros, 0, length, 0, length) === 0) continue;
        yield end - start === pieceBytes(this.#info, piece);
        break;
      }
    }
  }

  /** Returns whether a block was never written. It consists of zeros, or lies behind the end of the file. */
  #hasGap(index: number, { start, end }: ByteRange, length: number): boolean {
    for (let at = start; at < end; at += BLOCK_BYTES) {
      if (at >= length) return true;
      const bytes = new Uint8Array(Math.min(BLOCK_BYTES, end - at));
      // Other clients write whole blocks, so the end of a file that ends inside one may be the user's work.
      if (at + bytes.length > length) return false;
      this.#files.read(this.#names.path(index), at, bytes);
      if (bytes.every((byte) => byte === 0)) return true;
    }
    return false;
  }

  /** Returns the part of a file that belongs to a piece. */
  #part(index: number, piece: number): ByteRange {
    const offset = this.#info.files.offsetOf(index);
    const length = this.#info.files.lengthOf(index);
    const start = piece * this.#info.pieceLength - offset;
    return { start: Math.max(0, start), end: Math.min(length, start + pieceBytes(this.#info, piece)) };
  }
}

/**
 * Returns whether bytes of a file differ from the right ones only in runs of zeros.
 * @param shortestGap the least length of such a run. One at either end may continue outside, so it can be shorter
 */
export function differsOnlyInGaps(there: Uint8Array, right: Uint8Array, shortestGap: number): boolean {
  for (let at = 0; at < there.length; at++) {
    if (there[at] === right[at]) continue;
    if (there[at] !== 0) return false;
    let start = at;
    let end = at;
    while (there[start - 1] === 0) start--;
    while (there[end] === 0) end++;
    if (start > 0 && end < there.length && end - start < shortestGap) return false;
    at = end - 1;
  }
  return true;
}
