import { type ChunkColumns, ZEROS } from './manifest.ts';

/** Collects the chunks of files, in the order of the files. */
export class ChunkList {
  readonly #first: Uint32Array;
  #lengths = new Float64Array(64);
  #hashes = new BigUint64Array(64);
  #count = 0;
  /** `#first` is final up to this index. */
  #place = 0;

  constructor(fileCount: number) {
    this.#first = new Uint32Array(fileCount + 1);
  }

  /** Appends a chunk to the last file that has any, or to a later one. Zeros that follow zeros extend them. */
  add(place: number, length: number, hash: bigint): void {
    this.#moveTo(place);
    if (hash === ZEROS && this.#count > this.#first[place] && this.#hashes[this.#count - 1] === ZEROS) {
      this.#lengths[this.#count - 1] += length;
      return;
    }
    if (this.#count === this.#lengths.length) this.#grow();
    this.#lengths[this.#count] = length;
    this.#hashes[this.#count++] = hash;
  }

  /** Appends the chunks that the file `theirPlace` has in `other`. */
  copy(place: number, other: ChunkColumns, theirPlace: number): void {
    const { first, lengths, hashes } = other;
    for (let at = first[theirPlace]; at < first[theirPlace + 1]; at++) this.add(place, lengths[at], hashes[at]);
  }

  finish(): ChunkColumns {
    this.#moveTo(this.#first.length - 1);
    const count = this.#count;
    return { first: this.#first, lengths: this.#lengths.slice(0, count), hashes: this.#hashes.slice(0, count) };
  }

  #moveTo(place: number): void {
    while (this.#place < place) this.#first[++this.#place] = this.#count;
  }

  #grow(): void {
    const [lengths, hashes] = [this.#lengths, this.#hashes];
    this.#lengths = new Float64Array(2 * lengths.length);
    this.#lengths.set(lengths);
    this.#hashes = new BigUint64Array(2 * hashes.length);
    this.#hashes.set(hashes);
  }
}
