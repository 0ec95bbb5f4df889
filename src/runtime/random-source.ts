import { randomBytes } from 'node:crypto';

/** All chance in a program. Tests and simulations pass a seeded one. */
export interface RandomSource {
  /** Uniform in [0, 1). Not for secrets. */
  readonly next: () => number;
  /** Those of the system are fit for secrets. */
  readonly bytes: (length: number) => Buffer;
}

/** Enough for a number. Keys are longer, so no copy of one stays in the reserve. */
const SHORT_BYTES = 4;
const RESERVE_BYTES = 1_024;
let reserve: Uint8Array = new Uint8Array(0);

export const SYSTEM_RANDOM: RandomSource = {
  next: () => Math.random(),
  bytes: (length) => (length <= SHORT_BYTES ? shortBytes(length) : randomBytes(length)),
};

/** A call to the system's generator costs much more than its bytes, and each request to a tracker needs a few. */
function shortBytes(length: number): Buffer {
  if (reserve.length < length) reserve = randomBytes(RESERVE_BYTES);
  // A view would give access to the bytes of other callers.
  const bytes = Buffer.alloc(length);
  bytes.set(reserve.subarray(0, length));
  reserve = reserve.subarray(length);
  return bytes;
}
