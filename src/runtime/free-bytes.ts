/**
 * Frees long bytes that nobody uses any more. Left to the collector, every 8 MB of them cost a thread a full
 * collection, which takes longer than the work for which they were read. Bytes that are only part of their buffer stay.
 */
export function freeBytes(...all: (Uint8Array | undefined)[]): void {
  for (const bytes of all) {
    if (bytes?.buffer instanceof ArrayBuffer && bytes.length > 0 && bytes.buffer.byteLength === bytes.length) {
      bytes.buffer.transfer(0);
    }
  }
}

/** Calls `use` with bytes that are freed afterwards. */
export function withBytes<Result>(bytes: Uint8Array, use: (bytes: Uint8Array) => Result): Result {
  try {
    return use(bytes);
  } finally {
    freeBytes(bytes);
  }
}
