/**
 * Copies all of `bytes` into shared memory. `TypedArray.set` copies to shared memory word by word, because other threads might be
 * reading it, and measured three times as slow.
 * @param at offset in `into`, which must have enough room
 */
export function copyBytes(bytes: Uint8Array, into: Uint8Array, at: number): void {
  Buffer.prototype.copy.call(bytes, into, at);
}
