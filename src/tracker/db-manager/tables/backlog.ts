import { freeBuffer } from '../../../runtime/free-buffer.ts';
import { BATCH_HEADER_BYTES } from '../../base/log/operations.ts';
import type { IndexedBatch } from './database.ts';
import { memoryOf } from './tables-lag.ts';

/** The batches that the log has delivered and the tables lack, including those of an open transaction. */
export class Backlog {
  #batches: IndexedBatch[] = [];
  #loggedBytes = 0;
  #memoryBytes = 0;

  /** Oldest first. */
  get batches(): readonly IndexedBatch[] {
    return this.#batches;
  }

  /** The length of their operations. */
  get loggedBytes(): number {
    return this.#loggedBytes;
  }

  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  add(index: bigint, batch: Uint8Array): void {
    this.#batches.push({ index, batch });
    this.#loggedBytes += batch.length - BATCH_HEADER_BYTES;
    this.#memoryBytes += memoryOf(batch);
  }

  /** Frees the batches up to entry `through`. */
  drop(through: bigint): void {
    for (const { index, batch } of this.#batches) {
      if (index > through) break;
      this.#loggedBytes -= batch.length - BATCH_HEADER_BYTES;
      this.#memoryBytes -= memoryOf(batch);
      freeBuffer(batch);
    }
    this.#batches = this.#batches.filter(({ index }) => index > through);
  }
}
