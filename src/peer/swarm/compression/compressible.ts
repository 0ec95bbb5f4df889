// Videos, archives and encrypted files use all byte values equally often. A small sample shows that in a few
// microseconds, so such data never reaches zstd.

export const SAMPLE_BYTES = 1024;
/** The sample is taken from this many places, because a block may span several files. */
const PLACES = 16;
const PLACE_BYTES = SAMPLE_BYTES / PLACES;
/** A sample of random bytes has an entropy of about 7.8 bits per byte. */
const MOST_BITS = 7.5;

const counts = new Uint16Array(256);

/** Returns whether zstd is likely to shrink the bytes. False if they are too few to gain anything. */
export function looksCompressible(bytes: Uint8Array): boolean {
  if (bytes.length < SAMPLE_BYTES) return false;
  const step = Math.floor(bytes.length / PLACES);
  counts.fill(0);
  for (let place = 0; place < PLACES; place++) {
    for (let at = 0; at < PLACE_BYTES; at++) counts[bytes[place * step + at]]++;
  }
  let sum = 0;
  for (const count of counts) if (count > 1) sum += count * Math.log2(count);
  return Math.log2(SAMPLE_BYTES) - sum / SAMPLE_BYTES < MOST_BITS;
}
