/** Enough digits to tell the contents of one peer apart. */
const SHOWN_DIGITS = 10;
/** A shorter text is more likely a mistyped name than the beginning of a sha1. */
const FEWEST_TYPED_DIGITS = 6;

/** Returns the beginning of a sha1, as tables and hints show it. */
export function shortSha1(sha1: string): string {
  return sha1.slice(0, SHOWN_DIGITS);
}

/** Returns whether the user's text stands for a sha1. */
export function isStartOfSha1(text: string, sha1: string): boolean {
  return text.length >= FEWEST_TYPED_DIGITS && sha1.startsWith(text.toLowerCase());
}
