import { formatBytes } from '../../terminal/table.ts';

/** A saving is worth mentioning from this size on, and from this share of the bytes. */
const NOTABLE_BYTES = 256 * 1024;
const NOTABLE_SHARE = 0.1;

/**
 * Says how much compression has kept off the network; undefined if that is little.
 * @param bytes that were transferred, before compression
 */
export function savedText(bytes: number, saved = 0): string | undefined {
  if (saved < NOTABLE_BYTES || saved < bytes * NOTABLE_SHARE) return undefined;
  return `compression saved ${formatBytes(saved)} (${Math.floor((100 * saved) / bytes)}%)`;
}
