/** Limits of the search for a shorter input. */
const MAX_TRIES = 2_000;
const MAX_MS = 10_000;

/** Returns a shorter input that still fails. Removes ranges of bytes, long ones first, as long as the rest still fails. */
export async function shrink(input: Uint8Array, fails: (input: Uint8Array) => Promise<boolean>): Promise<Uint8Array> {
  let shortest = Buffer.from(input);
  const endMs = performance.now() + MAX_MS;
  let tries = 0;
  for (let size = Math.ceil(shortest.length / 2); size > 0; size = Math.floor(size / 2)) {
    for (let at = 0; at < shortest.length;) {
      if (++tries > MAX_TRIES || performance.now() > endMs) return shortest;
      const shorter = Buffer.concat([shortest.subarray(0, at), shortest.subarray(at + size)]);
      if (await fails(shorter)) shortest = shorter;
      else at += size;
    }
  }
  return shortest;
}
