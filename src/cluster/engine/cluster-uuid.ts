import { randomBytes } from 'node:crypto';
import type { ClusterId } from '../consensus/identity.ts';

/**
 * Returns a UUID for a new cluster: version 7 of RFC 9562, so that its text sorts by the time of founding. That time comes from
 * the founder's wall clock. It only decides which of two clusters with the same name is the earlier one.
 */
export function newClusterId(unixTimeMs = Date.now()): ClusterId {
  const bytes = randomBytes(16);
  bytes.writeUIntBE(unixTimeMs, 0, 6);
  bytes[6] = 0x70 | (bytes[6] & 0x0f);
  bytes[8] = 0x80 | (bytes[8] & 0x3f);
  const hex = bytes.toString('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}

/**
 * Returns a UUID for a cluster that is restored from a backup of `original`. It repeats the last 62 random bits of the original's, so
 * whoever sees both IDs knows which cluster replaces the other. It is the later one even if this machine's clock is behind.
 */
export function successorId(original: ClusterId, unixTimeMs = Date.now()): ClusterId {
  const fresh = newClusterId(Math.max(unixTimeMs, foundedAtMs(original) + 1));
  return fresh.slice(0, FAMILY_START) + original.slice(FAMILY_START);
}

/** Returns the Unix time at which a cluster was founded, by its founder's clock. */
export function foundedAtMs(cluster: ClusterId): number {
  return Number.parseInt(cluster.replace('-', '').slice(0, TIME_DIGITS), 16);
}

/** Returns true if cluster `a` was restored after `b` was founded, from a backup of `b` or of a cluster that `b` replaced. */
export function isSuccessor(a: ClusterId, b: ClusterId): boolean {
  return a.slice(FAMILY_START) === b.slice(FAMILY_START) && isEarlier(b, a);
}

/** Returns true if cluster `a` was founded before cluster `b`. */
export function isEarlier(a: ClusterId, b: ClusterId): boolean {
  return a < b;
}

const TIME_DIGITS = 12;
/** Where the fourth group of a UUID's text begins. */
const FAMILY_START = 19;
