import { createHash, type Hash } from 'node:crypto';
import { PIECE_HASH_BYTES } from '../../../bittorrent/metainfo.ts';
import { knownZeros } from '../../base/zeros.ts';
import { hashOfZeros } from '../base/piece-hash.ts';

/** Hashes consecutive pieces from bytes that arrive in parts of any length. */
export class PieceHasher {
  readonly #pieceLength: number;
  readonly #hashes: Uint8Array;
  #piece = 0;
  /** Of the bytes that the current piece has so far. */
  #hash: Hash = createHash('sha1');
  #filled = 0;

  constructor(pieceLength: number, pieceCount: number) {
    this.#pieceLength = pieceLength;
    this.#hashes = new Uint8Array(pieceCount * PIECE_HASH_BYTES);
  }

  add(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const count = Math.min(bytes.length - at, this.#pieceLength - this.#filled);
      this.#hash.update(count === bytes.length ? bytes : bytes.subarray(at, at + count));
      at += count;
      this.#filled += count;
      if (this.#filled === this.#pieceLength) this.#endPiece();
    }
  }

  addZeros(count: number): void {
    const length = this.#pieceLength;
    for (let left = count; left > 0;) {
      const part = Math.min(left, length - this.#filled);
      left -= part;
      if (part === length) this.#hashes.set(hashOfZeros(length), this.#piece++ * PIECE_HASH_BYTES);
      else this.add(knownZeros(part));
    }
  }

  /** Returns the hashes of all pieces. The last piece may be shorter than the others. */
  finish(): Uint8Array {
    if (this.#filled > 0) this.#endPiece();
    return this.#hashes;
  }

  #endPiece(): void {
    this.#hashes.set(this.#hash.digest(), this.#piece++ * PIECE_HASH_BYTES);
    this.#hash = createHash('sha1');
    this.#filled = 0;
  }
}
