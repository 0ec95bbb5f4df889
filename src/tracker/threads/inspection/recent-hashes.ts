/** Several seconds of the busiest cluster. The hash in a keepalive is less than a second old. */
export const KEPT_HASHES = 8_192;
const HASH_BYTES = 8;

/** The state hash after each of the last batches. Busy members are never at the same entry, so a comparison must look back. */
export class RecentHashes {
  readonly #indexes = new BigUint64Array(KEPT_HASHES);
  readonly #hashes = Buffer.alloc(KEPT_HASHES * HASH_BYTES);
  /** The next slot is this number modulo KEPT_HASHES. */
  #added = 0;

  constructor(index: bigint, hash: string) {
    this.add(index, hash);
  }

  /** Call it after every batch, in the order of the log. */
  add(index: bigint, hash: string): void {
    const slot = this.#added++ % KEPT_HASHES;
    this.#indexes[slot] = index;
    this.#hashes.write(hash, slot * HASH_BYTES, HASH_BYTES, 'hex');
  }

  /** Call it after a snapshot, which skips batches. */
  restart(index: bigint, hash: string): void {
    this.#added = 0;
    this.add(index, hash);
  }

  /**
   * Returns undefined if the entry is too old.
   * @param index an applied entry. If it is no batch, it has the hash of the batch before it
   */
  at(index: bigint): string | undefined {
    const oldest = Math.max(0, this.#added - KEPT_HASHES);
    for (let number = this.#added - 1; number >= oldest; number--) {
      const slot = number % KEPT_HASHES;
      if (this.#indexes[slot] <= index) return this.#hashes.toString('hex', slot * HASH_BYTES, (slot + 1) * HASH_BYTES);
    }
    return undefined;
  }
}
