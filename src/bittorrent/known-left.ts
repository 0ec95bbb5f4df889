// An announce must say how many bytes are `left`. A client that has only a magnet link does not know that yet, and sends a placeholder.
// The tracker stores what it is told, so everything that shows the number to people asks here first.

/** One block, as libtorrent sends it, and the largest numbers of 32 bits. A client that really lacks this much soon reports another number. */
const PLACEHOLDERS: readonly number[] = [16_384, 2 ** 31 - 1, 2 ** 32 - 1];
/** No real download has a pebibyte. This also covers -1 and the largest numbers of 64 bits, which the tracker stores as 2^53 - 1. */
const IMPLAUSIBLE_BYTES = 2 ** 50;

/**
 * Returns the bytes that a peer lacks, or undefined if it has not really said so.
 * @param size of the content in bytes, if it is known
 */
export function knownLeft(left: number, size: number | null = null): number | undefined {
  if (left >= IMPLAUSIBLE_BYTES || PLACEHOLDERS.includes(left)) return undefined;
  return size !== null && left > size ? undefined : left;
}
