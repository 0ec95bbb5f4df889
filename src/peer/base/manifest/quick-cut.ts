// The cuts of a manifest's chunks. A rolling hash over every byte would take longer than the SHA-1 of the pieces. So only positions
// after one byte value are candidates, which the C library finds several times as fast. Data in which that value is missing, such as
// text, or in which it is too frequent, is cut by the rolling hash (cut-point.ts). Either way, a cut moves along with its data.
// The search begins at half the mean length, which halves its cost again.
//
// Other constants would give other chunks, which match none of earlier versions.

import { rollingCut } from './cut-point.ts';
import type { ChunkSizes } from './manifest.ts';

/** A value that no common kind of data has much more often than random data. */
const ANCHOR = 0xa7;
/** The bytes before a candidate that decide about it. */
const WINDOW_BYTES = 16;
/** With one candidate in fewer bytes than this, the rolling hash is faster. */
const DENSEST = 64;

/** Returns the end of the chunk that begins at `start`. The parameters are those of `cutPoint`. */
export function quickCut(bytes: Uint8Array, start: number, end: number, sizes: ChunkSizes): number {
  const length = Math.min(end - start, sizes.max);
  const skipped = sizes.mean / 2;
  if (length <= skipped) return start + length;
  const roll = () => rollingCut(bytes, start + skipped, start + length, sizes.mean / 4);
  const chunk = Buffer.from(bytes.buffer, bytes.byteOffset + start, length);
  const view = new DataView(bytes.buffer, bytes.byteOffset + start, length);
  // Random data has a candidate every 256 bytes.
  const threshold = (2 ** 30 * 256) / (sizes.mean - skipped);
  let left = sizes.max / DENSEST;
  let best = 0;
  let bestScore = 2 ** 30;
  for (let at = chunk.indexOf(ANCHOR, skipped); at >= 0; at = chunk.indexOf(ANCHOR, at + 1)) {
    if (left-- === 0) return roll();
    const score = scoreBefore(view, at);
    if (score < threshold) return start + at;
    if (score >= bestScore) continue;
    best = at;
    bestScore = score;
  }
  if (best === 0) return roll();
  return start + (length < sizes.max ? length : best);
}

/** Returns a hash of 30 bits. */
function scoreBefore(view: DataView, end: number): number {
  let hash = 0x2545f491;
  for (let at = end - WINDOW_BYTES; at < end; at += 4) {
    hash = Math.imul(hash ^ (hash >>> 15) ^ view.getInt32(at, true), 0x9e3779b1);
  }
  return hash >>> 2;
}
