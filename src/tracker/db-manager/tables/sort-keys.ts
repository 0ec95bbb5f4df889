// A sort key is a value of 31 bits followed by a sequence number of 22 bits, which fit exactly into a float64. A Float64Array of them
// sorts without a function to compare, and equal values stay in the order of their sequence numbers.

/** All sequence numbers are below this. */
export const SEQUENCES = 1 << 22;

export function sortKey(value: number, sequence: number): number {
  return value * SEQUENCES + sequence;
}

export function sortValue(key: number): number {
  return Math.floor(key / SEQUENCES);
}

export function sequenceOf(key: number): number {
  return key & (SEQUENCES - 1);
}

/** Returns where the sorted keys with the same value as the one at `from` end. */
export function endOfRun(keys: Float64Array, from: number): number {
  const value = sortValue(keys[from]);
  let to = from + 1;
  while (to < keys.length && sortValue(keys[to]) === value) to++;
  return to;
}

/** Gives the keys other values, and sorts them by these. */
export function sortBy(keys: Float64Array, newValue: (sequence: number) => number): void {
  for (let i = 0; i < keys.length; i++) {
    const sequence = sequenceOf(keys[i]);
    keys[i] = sortKey(newValue(sequence), sequence);
  }
  keys.sort();
}
