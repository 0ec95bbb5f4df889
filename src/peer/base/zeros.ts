// Bytes that are known to be zeros, so that nobody has to look at them. Each thread has its own.

const known = new WeakSet<ArrayBufferLike>();
let last: WeakRef<ArrayBuffer> | undefined;

/** Returns zeros that must never be written to. The system gives them no memory of their own. */
export function knownZeros(length: number): Uint8Array {
  let buffer = last?.deref();
  if (!buffer || buffer.byteLength < length) {
    buffer = new ArrayBuffer(length);
    known.add(buffer);
    last = new WeakRef(buffer);
  }
  return new Uint8Array(buffer, 0, length);
}

/** Returns whether bytes are any part of `knownZeros`. */
export function areKnownZeros(bytes: Uint8Array): boolean {
  return known.has(bytes.buffer);
}

/** Bytes on their way to another thread: in shared memory, or a number of zeros. */
export type SentBytes = Uint8Array | number;

export function sentBytes(bytes: Uint8Array): SentBytes {
  return areKnownZeros(bytes) ? bytes.length : bytes;
}

export function receivedBytes(sent: SentBytes): Uint8Array {
  return typeof sent === 'number' ? knownZeros(sent) : sent;
}
