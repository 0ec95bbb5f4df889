/** Enough digits to tell the contents of one peer apart. */
const SHOWN_DIGITS = 10;

/** Returns the beginning of a sha1, as tables and hints show it. */
export function shortSha1(sha1: string): string {
  return sha1.slice(0, SHOWN_DIGITS);
}
