/**
 * Frees the memory of a buffer immediately. Only its sole owner may call this, when it no longer needs the bytes. The garbage
 * collector sees only the small handles and not the bytes behind them, so it would let tens of megabytes pile up and then pause
 * the thread to free them. A view of part of a larger buffer is left alone.
 */
export function freeBuffer({ buffer, byteLength }: ArrayBufferView): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength && byteLength > 0) buffer.transfer(0);
}

/** Calls `use` with bytes that are freed afterwards. */
export function withBytes<Result>(bytes: Uint8Array, use: (bytes: Uint8Array) => Result): Result {
  try {
    return use(bytes);
  } finally {
    freeBuffer(bytes);
  }
}
