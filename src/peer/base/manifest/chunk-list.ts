import type { FileRun } from '../../../bittorrent/files/file-runs.ts';
import { free, grown } from '../../../bittorrent/files/growing-columns.ts';
import { type ChunkColumns, ZEROS } from './manifest.ts';

const SPARE_CHUNKS = 64;

/** Collects the chunks of files, in the order of the files. */
export class ChunkList {
  readonly #first: Uint32Array;
  #lengths: Float64Array;
  #hashes: BigUint64Array;
  #count = 0;
  /** `#first` is final up to this index. */
  #index = 0;

  constructor(fileCount: number, likelyChunks = 0) {
    this.#first = new Uint32Array(fileCount + 1);
    this.#lengths = new Float64Array(likelyChunks + SPARE_CHUNKS);
    this.#hashes = new BigUint64Array(likelyChunks + SPARE_CHUNKS);
  }

  /** Appends a chunk to the last file that has any, or to a later one. Zeros that follow zeros extend them. */
  add(index: number, length: number, hash: bigint): void {
    this.#moveTo(index);
    if (hash === ZEROS && this.#count > this.#first[index] && this.#hashes[this.#count - 1] === ZEROS) {
      this.#lengths[this.#count - 1] += length;
      return;
    }
    this.#reserve(1);
    this.#lengths[this.#count] = length;
    this.#hashes[this.#count++] = hash;
  }

  /** Appends the chunks that some files have in an earlier list. */
  copy({ first, lengths, hashes }: ChunkColumns, { from, to, count }: FileRun): void {
    const start = first[from];
    const end = first[from + count];
    this.#moveTo(to);
    this.#reserve(end - start);
    this.#lengths.set(lengths.subarray(start, end), this.#count);
    this.#hashes.set(hashes.subarray(start, end), this.#count);
    for (let at = 0; at < count; at++) this.#first[to + at] = first[from + at] + this.#count - start;
    this.#index = to + count - 1;
    this.#count += end - start;
  }

  /** Call it once. */
  finish(): ChunkColumns {
    this.#moveTo(this.#first.length - 1);
    const lengths = this.#lengths.slice(0, this.#count);
    const hashes = this.#hashes.slice(0, this.#count);
    free(this.#lengths);
    free(this.#hashes);
    return { first: this.#first, lengths, hashes };
  }

  #moveTo(index: number): void {
    while (this.#index < index) this.#first[++this.#index] = this.#count;
  }

  #reserve(chunks: number): void {
    if (this.#count + chunks <= this.#lengths.length) return;
    this.#lengths = grown(this.#lengths, this.#count + chunks);
    this.#hashes = grown(this.#hashes, this.#count + chunks);
  }
}
