const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

/** `1536` -> `1.5 KiB`; null, for an unknown size -> `-`. */
export function formatBytes(bytes: number | null): string {
  if (bytes === null) return '-';
  let value = bytes;
  let unit = 0;
  while (value >= 1_024 && unit < UNITS.length - 1) {
    value /= 1_024;
    unit++;
  }
  return `${unit === 0 ? Math.round(value) : value.toFixed(1)} ${UNITS[unit]}`;
}

/** A saving is worth mentioning from this size on, and from this share of the bytes. */
const NOTABLE_BYTES = 256 * 1024;
const NOTABLE_SHARE = 0.1;

/**
 * Says how much compression has kept off the network; undefined if that is little.
 * @param bytes that were transferred, before compression
 */
export function formatSaving(bytes: number, saved = 0): string | undefined {
  if (saved < NOTABLE_BYTES || saved < bytes * NOTABLE_SHARE) return undefined;
  return `compression saved ${formatBytes(saved)} (${Math.floor((100 * saved) / bytes)}%)`;
}
