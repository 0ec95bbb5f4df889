// A million info hashes take 20 MB back to back in one array, and ten times as much as strings in a set.

import { INFO_HASH_BYTES } from '../../bittorrent/info-hash.ts';
import { freeBuffer } from '../../runtime/free-buffer.ts';

/** Info hashes back to back. The array begins at a multiple of four bytes. */
export type PackedHashes = Uint8Array;

export function countOf(hashes: PackedHashes): number {
  return hashes.length / INFO_HASH_BYTES;
}

export function hashAt(hashes: PackedHashes, number: number): Uint8Array {
  return hashes.subarray(number * INFO_HASH_BYTES, (number + 1) * INFO_HASH_BYTES);
}

/** Returns a new array with each info hash once, in ascending order. */
export function sortedSet(hashes: PackedHashes): PackedHashes {
  const numbers = new Uint32Array(countOf(hashes)).map((_, number) => number);
  const distinct = sortByHash(hashes, numbers);
  const sorted = new Uint8Array(distinct * INFO_HASH_BYTES);
  let end = 0;
  for (const number of numbers) {
    if (number === REPEATED) continue;
    for (let byte = 0; byte < INFO_HASH_BYTES; byte++) sorted[end++] = hashes[number * INFO_HASH_BYTES + byte];
  }
  freeBuffer(numbers);
  return sorted;
}

/**
 * Sorts numbers of info hashes by these hashes, and replaces those of repeated ones by REPEATED.
 * @returns how many different ones there are
 */
export function sortByHash(hashes: PackedHashes, numbers: Uint32Array): number {
  const view = new DataView(hashes.buffer, hashes.byteOffset, hashes.length);
  // The low half of a key is the number, and the high half four bytes of its hash. This needs no comparator, which is ten times slower.
  const keys = new BigUint64Array(numbers.length);
  const halves = new Uint32Array(keys.buffer);
  const sort = (from: number, to: number, byte: number): number => {
    if (byte === INFO_HASH_BYTES) {
      numbers.fill(REPEATED, from + 1, to);
      return 1;
    }
    for (let at = from; at < to; at++) {
      halves[2 * at] = numbers[at];
      halves[2 * at + 1] = view.getUint32(numbers[at] * INFO_HASH_BYTES + byte);
    }
    keys.subarray(from, to).sort();
    for (let at = from; at < to; at++) numbers[at] = halves[2 * at];
    let distinct = 0;
    for (let first = from, end = from; first < to; first = end) {
      while (end < to && halves[2 * end + 1] === halves[2 * first + 1]) end++;
      distinct += end - first === 1 ? 1 : sort(first, end, byte + 4);
    }
    return distinct;
  };
  const distinct = sort(0, numbers.length, 0);
  freeBuffer(keys);
  return distinct;
}

const REPEATED = 0xffff_ffff;
