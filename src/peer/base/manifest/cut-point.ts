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
  const middle = Math.min(last, start + mean - (mean >> 2));
  const cut = rollingCut(bytes, start + min, middle, mean * 2);
  return cut < middle ? cut : rollingCut(bytes, middle, last, mean / 4);
}

/**
 * Returns the first cut from `from` on; `to` if there is none before it. Reads the 32 bytes before `from` too.
 * @param distance the mean number of bytes between cuts, a power of two
 */
export function rollingCut(bytes: Uint8Array, from: number, to: number, distance: number): number {
  const mask = -1 << (Math.clz32(distance) + 1);
  let hash = 0;
  let at = from - WINDOW_BYTES;
  while (at < from) hash = ((hash << 1) + GEAR[bytes[at++]]) | 0;
  while (at < to && (hash & mask) !== 0) hash = ((hash << 1) + GEAR[bytes[at++]]) | 0;
  return at;
}
