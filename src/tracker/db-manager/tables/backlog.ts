import { freeBuffer } from '../../../runtime/free-buffer.ts';
import { BATCH_HEADER_BYTES, batchTime } from '../../base/log/operations.ts';
import { memoryOf } from './tables-lag.ts';
import type { IndexedBatch } from './visit-operations.ts';

/** Small batches are joined up to this length. */
const JOINED_BYTES = 64 << 10;

/**
 * The batches that the log has delivered and the tables lack, including those of an open transaction.
 *
 * An object for each small batch would take ten times the memory of its bytes. So consecutive batches of the same second are joined,
 * under the index and the header of the last one. The tables store times in seconds, so the result is the same.
 */
export class Backlog {
  #batches: (IndexedBatch & { readonly memoryBytes: number })[] = [];
  #loggedBytes = 0;
  #memoryBytes = 0;
  /** The batch to which the next one may be joined. */
  readonly #open = { bytes: new Uint8Array(JOINED_BYTES), length: 0, index: 0n, second: 0, memoryBytes: 0 };

  /** Oldest first. Later batches are never joined to these. */
  get batches(): readonly IndexedBatch[] {
    this.#closeOpen();
    return this.#batches;
  }

  get isEmpty(): boolean {
    return this.#memoryBytes === 0;
  }

  /** The length of their operations. */
  get loggedBytes(): number {
    return this.#loggedBytes;
  }

  /** About what the log needs for them, which is more than they take here. */
  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /** Takes ownership of the batch. @throws {BatchError} */
  add(index: bigint, batch: Uint8Array): void {
    const open = this.#open;
    const second = Math.floor(batchTime(batch) / 1000);
    const memoryBytes = memoryOf(batch);
    this.#loggedBytes += batch.length - BATCH_HEADER_BYTES;
    this.#memoryBytes += memoryBytes;
    if (second !== open.second || open.length + batch.length > JOINED_BYTES) this.#closeOpen();
    if (batch.length > JOINED_BYTES) {
      this.#batches.push({ index, batch, memoryBytes });
      return;
    }
    const start = open.length || BATCH_HEADER_BYTES;
    open.bytes.set(batch.subarray(0, BATCH_HEADER_BYTES));
    open.bytes.set(batch.subarray(BATCH_HEADER_BYTES), start);
    open.length = start + batch.length - BATCH_HEADER_BYTES;
    open.index = index;
    open.second = second;
    open.memoryBytes += memoryBytes;
    freeBuffer(batch);
  }

  /** Frees the batches up to entry `through`, which must be the end of an earlier result of `batches`, or later than all. */
  drop(through: bigint): void {
    this.#closeOpen();
    for (const { index, batch, memoryBytes } of this.#batches) {
      if (index > through) break;
      this.#loggedBytes -= batch.length - BATCH_HEADER_BYTES;
      this.#memoryBytes -= memoryBytes;
      freeBuffer(batch);
    }
    this.#batches = this.#batches.filter(({ index }) => index > through);
  }

  #closeOpen(): void {
    const open = this.#open;
    if (open.length === 0) return;
    this.#batches.push({ index: open.index, batch: open.bytes.slice(0, open.length), memoryBytes: open.memoryBytes });
    open.length = 0;
    open.memoryBytes = 0;
  }
}
