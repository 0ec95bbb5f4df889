// Reads lists of digests in the formats of `sha256sum` and BSD. A line of any other form is skipped.

import { decodeDigest } from '../typed-digest.ts';
import { UrlError } from '../url-error.ts';

/** Longer lines have no path that a system accepts. */
const MAX_LINE_LENGTH = 5_000;
const MAX_LINES = 1_000_000;

/** One digest of a list, as it is written there. It may be of another algorithm, so that a message can name that. */
export interface Listed {
  /** If the list names it. */
  readonly algorithm?: string | undefined;
  readonly value: string;
  /** Empty if it names no file. */
  readonly path: string;
}

/** `DIGEST  NAME`, or `DIGEST *NAME` for binary mode. `sha256 -r` of BSD writes only one space. */
const DIGEST_FIRST = /^\\?([0-9a-f]{32,128})[ \t]+\*?(.+)$/is;
/** `SHA256 (NAME) = DIGEST`. OpenSSL leaves out the first two spaces. */
const TAGGED = /^\\?([\w/-]+) ?\((.*)\) ?= ?(\S+)$/s;
/** Debian's lists look like those of `sha256sum`, but are indented, and have a size that would become part of the path. */
const WITH_SIZE = /^ [0-9a-f]+ +\d+ /;
const ONLY_HEX = /^[0-9a-f]{32,128}$/i;

/** @param called the list's name in messages @throws {UrlError} BAD_DIGEST for too many lines */
export function* parseList(text: string, called: string): Generator<Listed> {
  // Among other lines, a digest without a name may belong to any file. So it counts only if it is alone.
  const whole = text.trim();
  if (decodeDigest(whole) || ONLY_HEX.test(whole)) return yield { value: whole, path: '' };
  // `sha256sum -z` ends its lines with a zero.
  const lines = text.split(/[\r\n\0]+/, MAX_LINES + 1);
  if (lines.length > MAX_LINES) {
    throw new UrlError('BAD_DIGEST', `${called} has more than ${MAX_LINES} lines; give the digest itself`);
  }
  for (const line of lines) {
    if (line.length > MAX_LINE_LENGTH || WITH_SIZE.test(line)) continue;
    const listed = digestFirst(line.trim()) ?? tagged(line.trim());
    if (listed) yield listed;
  }
}

function digestFirst(line: string): Listed | undefined {
  const [, value, path] = DIGEST_FIRST.exec(line) ?? [];
  return value === undefined ? undefined : { value, path };
}

function tagged(line: string): Listed | undefined {
  const [, algorithm, path, value] = TAGGED.exec(line) ?? [];
  return value === undefined ? undefined : { algorithm, value, path };
}
