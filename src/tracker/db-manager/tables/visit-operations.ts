import { BATCH_HEADER_BYTES, operationLength } from '../../base/log/operations.ts';

/** A committed batch and its log index. */
export interface IndexedBatch {
  readonly index: bigint;
  readonly batch: Uint8Array;
}

/** Calls `visit` for each operation in the order of the log. @throws {BatchError} */
export function visitOperations(
  batches: readonly IndexedBatch[],
  visit: (batch: Uint8Array, at: number, index: bigint) => void,
): void {
  for (const { batch, index } of batches) {
    for (let at = BATCH_HEADER_BYTES; at < batch.length; at += operationLength(batch, at)) visit(batch, at, index);
  }
}
