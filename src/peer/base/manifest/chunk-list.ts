import { type ChunkColumns, ZEROS } from './manifest.ts';

/** Collects the chunks of files, in the order of the files. */
export class ChunkList {
  readonly #first: Uint32Array;
  #lengths = new Float64Array(64);
  #hashes = new BigUint64Array(64);
  #count = 0;
  /** `#first` is final up to this index. */
  #index = 0;

  constructor(fileCount: number) {
    this.#first = new Uint32Array(fileCount + 1);
  }

  /** Appends a chunk to the last file that has any, or to a later one. Zeros that follow zeros extend them. */
  add(index: number, length: number, hash: bigint): void {
    this.#moveTo(index);
    if (hash === ZEROS && this.#count > this.#first[index] && this.#hashes[this.#count - 1] === ZEROS) {
      this.#lengths[this.#count - 1] += length;
      return;
    }
    if (this.#count === this.#lengths.length) this.#grow();
    this.#lengths[this.#count] = length;
    this.#hashes[this.#count++] = hash;
  }

  /** Appends the chunks that the file `theirPlace` has in `other`. */
  copy(index: number, other: ChunkColumns, theirIndex: number): void {
    const { first, lengths, hashes } = other;
    for (let at = first[theirIndex]; at < first[theirIndex + 1]; at++) this.add(index, lengths[at], hashes[at]);
  }

  finish(): ChunkColumns {
    this.#moveTo(this.#first.length - 1);
    const count = this.#count;
    return { first: this.#first, lengths: this.#lengths.slice(0, count), hashes: this.#hashes.slice(0, count) };
  }

  #moveTo(index: number): void {
    while (this.#index < index) this.#first[++this.#index] = this.#count;
  }

  #grow(): void {
    const [lengths, hashes] = [this.#lengths, this.#hashes];
    this.#lengths = new Float64Array(2 * lengths.length);
    this.#lengths.set(lengths);
    this.#hashes = new BigUint64Array(2 * hashes.length);
    this.#hashes.set(hashes);
  }
}
