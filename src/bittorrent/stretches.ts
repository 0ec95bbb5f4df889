// How the list of files of one version follows from that of the version before. Whatever is kept for each file can then
// be copied a stretch at a time, without a look at the single files.

/** More arguments of one call might overflow the stack. */
const MAX_ARGUMENTS = 10_000;

/** Consecutive entries of a list. Either all are new, or they were consecutive in the earlier list too. */
export interface Stretch {
  /** The index of the first one in the earlier list; -1 if they are new. */
  readonly from: number;
  /** Its index in this list. */
  readonly to: number;
  readonly count: number;
}

/** The bytes of a list's entries, one after the other. */
export interface EncodedList {
  readonly bytes: Uint8Array;
  /** By index: where the entry ends in `bytes`. */
  readonly ends: Uint32Array;
}

/** What a list can take from an earlier one. */
export interface Earlier<List> {
  readonly list: List;
  /** As `stretchesOf` returns them. */
  readonly stretches: readonly Stretch[];
}

/** Returns stretches that cover a list, in order. @param sameAs for each entry, its index in the earlier list, or -1 */
export function stretchesOf(sameAs: Int32Array): Stretch[] {
  const stretches: Stretch[] = [];
  for (let to = 0, end = 1; to < sameAs.length; to = end++) {
    const from = sameAs[to];
    const step = from < 0 ? 0 : 1;
    while (end < sameAs.length && sameAs[end] === sameAs[end - 1] + step) end++;
    stretches.push({ from, to, count: end - to });
  }
  return stretches;
}

/**
 * Encodes the new entries of a list, and copies the bytes of the others.
 * @param encode returns the entries from index `first` up to, but not including, `end`
 */
export function spliceList(
  count: number,
  earlier: Earlier<EncodedList> | undefined,
  encode: (first: number, end: number) => EncodedList,
): EncodedList {
  if (!earlier) return encode(0, count);
  const parts: Uint8Array[] = [];
  const ends = new Uint32Array(count);
  let length = 0;
  for (const { from, to, count } of earlier.stretches) {
    const source = from < 0 ? encode(to, to + count) : earlier.list;
    const first = Math.max(from, 0);
    const start = first === 0 ? 0 : source.ends[first - 1];
    const part = source.bytes.subarray(start, source.ends[first + count - 1]);
    copyShifted(source.ends.subarray(first, first + count), length - start, ends, to);
    parts.push(part);
    length += part.length;
  }
  return { bytes: joinBytes(parts), ends };
}

/** Copies positions into another list from index `at` on, and adds `shift` to each. */
export function copyShifted(positions: Uint32Array, shift: number, into: Uint32Array, at: number): void {
  into.set(positions, at);
  if (shift !== 0) for (let index = at; index < at + positions.length; index++) into[index] += shift;
}

/** `flat` takes twenty times as long. */
export function joinLists<Item>(lists: readonly (readonly Item[])[]): Item[] {
  let joined: Item[] = [];
  for (let first = 0; first < lists.length; first += MAX_ARGUMENTS) {
    joined = joined.concat(...lists.slice(first, first + MAX_ARGUMENTS));
  }
  return joined;
}

export function joinBytes(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(byteCount(parts));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

export function byteCount(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}
