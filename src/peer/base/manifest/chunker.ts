import xxhash from 'xxhash-wasm';
import { type ChunkSizes, ZEROS } from './manifest.ts';
import { quickCut } from './quick-cut.ts';

const { h64Raw } = await xxhash();
const ZERO_BLOCK = Buffer.alloc(4096);

export interface Chunk {
  readonly length: number;
  /** From `hashChunk`, or `ZEROS`. */
  readonly hash: bigint;
}

/** Returns the XXH64 of a chunk, but never `ZEROS`. Anybody can make two chunks with the same hash. */
export function hashChunk(bytes: Uint8Array): bigint {
  return h64Raw(bytes) || 1n;
}

/**
 * Returns the chunk of a file that begins at `start`. Each run of at least `sizes.min` zeros is a chunk of its own, exact to
 * the byte. If such a run reaches `end`, it may continue there.
 * @param end of the bytes at hand; unless the file ends there, at least `sizes.max + sizes.min` bytes after `start`
 */
export function nextChunk(bytes: Uint8Array, start: number, end: number, sizes: ChunkSizes): Chunk {
  const zeros = endOfZeros(bytes, start, end) - start;
  if (zeros >= sizes.min) return { length: zeros, hash: ZEROS };
  const cut = startOfZeros(bytes, start, quickCut(bytes, start, end, sizes), end, sizes.min);
  return { length: cut - start, hash: hashChunk(bytes.subarray(start, cut)) };
}

/** Returns the position of the first byte from `start` on that is not zero; `end` if there is none. */
export function endOfZeros(bytes: Uint8Array, start: number, end: number): number {
  const { length } = ZERO_BLOCK;
  let at = start;
  while (at + length <= end && bytes[at] === 0 && ZERO_BLOCK.compare(bytes, at, at + length) === 0) at += length;
  while (at < end && bytes[at] === 0) at++;
  return at;
}

/** Returns the start of the first run of at least `least` zeros that begins before `cut`; `cut` if there is none. */
function startOfZeros(bytes: Uint8Array, start: number, cut: number, end: number, least: number): number {
  // Every such run contains one of these positions.
  for (let probe = start + least - 1; probe < Math.min(end, cut + least - 1); probe += least) {
    if (bytes[probe] !== 0) continue;
    let from = probe;
    while (from > start && bytes[from - 1] === 0) from--;
    if (from >= cut) break;
    if (from + least <= end && endOfZeros(bytes, probe, from + least) === from + least) return from;
  }
  return cut;
}
