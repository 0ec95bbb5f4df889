/** The C library compares about ten times as fast as a loop, but each call has its price. */
const BLOCK_BYTES = 16 * 1024;
const LEAST_BLOCK_BYTES = 256;

/** Returns how many bytes at the beginnings of both are equal. */
export function commonBytes(one: Uint8Array, other: Uint8Array): number {
  const most = Math.min(one.length, other.length);
  const areEqual = (from: number, to: number) => Buffer.compare(one.subarray(from, to), other.subarray(from, to)) === 0;
  let count = 0;
  for (let bytes = BLOCK_BYTES; bytes >= LEAST_BLOCK_BYTES; bytes /= 8) {
    while (count < most && areEqual(count, Math.min(most, count + bytes))) count = Math.min(most, count + bytes);
  }
  while (count < most && one[count] === other[count]) count++;
  return count;
}
