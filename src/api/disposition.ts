import { encodeExtended, format } from 'content-disposition';

/** curl cuts a name at a quote or backslash, and the others would disguise it in a terminal. */
const UNFIT = /["\\\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/**
 * Returns the header `content-disposition`. Set `content-length` after it: Node rewrites one that follows the length.
 *
 * Browsers take the exact name from `filename*` (RFC 6266). `curl -OJ` reads only `filename`, and saves its bytes as they are. They are
 * UTF-8 here, because most scripts cannot be written in ASCII.
 */
export function disposition(name: string, type: string): string {
  // Node sends each character of a header as one byte.
  const filename = Buffer.from(name.replace(UNFIT, '_')).toString('latin1');
  // Browsers would decode a percent sign in `filename`.
  const isExact = filename === name && !name.includes('%');
  const parameters = { filename, ...(!isExact && { 'filename*': encodeExtended(name) }) };
  return format({ type, parameters });
}
