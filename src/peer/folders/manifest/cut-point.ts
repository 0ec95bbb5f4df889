// Content-defined cuts, after FastCDC (Xia et al., USENIX ATC 2016). A cut depends only on the 32 bytes before it and on the
// distance from the last cut, so an insertion moves the following cuts along with the data.

import type { ChunkSizes } from './manifest.ts';

const WINDOW_BYTES = 32;

/** A fixed random number for each byte. Other numbers would give other chunks, which match none of earlier versions. */
const GEAR = new Int32Array(256);
for (let byte = 0, state = 0x9e3779b9 | 0; byte < GEAR.length; byte++) {
  state ^= state << 13;
  state ^= state >>> 17;
  state ^= state << 5;
  GEAR[byte] = Math.imul(state, 0x2545f491);
}

/**
 * Returns the end of the chunk that begins at `start`.
 * @param end of the data; unless the data really ends there, at least `sizes.max` bytes after `start`
 * @param sizes `min` is at least 32, and `mean` is a power of two
 */
export function cutPoint(bytes: Uint8Array, start: number, end: number, { min, mean, max }: ChunkSizes): number {
  const last = Math.min(end, start + max);
  if (last <= start + min) return last;
  const bits = 31 - Math.clz32(mean);
  const middle = Math.min(last, start + mean - (mean >> 2));
  const cut = search(bytes, start + min, middle, -1 << (31 - bits));
  return cut < middle ? cut : search(bytes, middle, last, -1 << (34 - bits));
}

/** Returns the first position from `from` on whose window has a hash without the bits of `mask`; `to` if there is none. */
function search(bytes: Uint8Array, from: number, to: number, mask: number): number {
  let hash = 0;
  let at = from - WINDOW_BYTES;
  while (at < from) hash = ((hash << 1) + GEAR[bytes[at++]]) | 0;
  while (at < to && (hash & mask) !== 0) hash = ((hash << 1) + GEAR[bytes[at++]]) | 0;
  return at;
}
