/** Enough for more info-hashes than a list can hold. Anything longer is some other file. */
export const MAX_LIST_FILE_BYTES = 256 << 20;
/** Maximum number of bad lines to remember. */
const MAX_BAD_LINES = 10;
/**
 * An info-hash of 20 bytes, or of 32 bytes for a v2 torrent, of which trackers get the first 20 (BEP 52). Whatever follows it after
 * anything but a letter or a digit is a comment or another column.
 */
const LINE = /^\s*"?([0-9a-f]{40})(?:[0-9a-f]{24})?(?![\p{L}\p{N}])/iu;
const EMPTY_LINE = /^\s*(?:#.*)?$/s;

/** The content of a file with an info-hash on each line. */
export interface InfoHashList {
  /** In lower case, in the order of the file, each once. */
  readonly infoHashes: ReadonlySet<string>;
  /** Lines with an info-hash that an earlier line has too. */
  readonly duplicates: number;
  /** Lines that have text but no info-hash. */
  readonly badLines: number;
  /** Numbers of the first of them, from 1. */
  readonly firstBadLines: readonly number[];
}

/** Parses a list, such as the white-list of another tracker. Empty lines and lines that begin with `#` are skipped. */
export function parseInfoHashList(text: string): InfoHashList {
  const infoHashes = new Set<string>();
  const bad = new BadLines();
  let duplicates = 0;
  let number = 0;
  for (let at = 0; at < text.length; ) {
    const end = text.indexOf('\n', at);
    const line = text.slice(at, end < 0 ? text.length : end);
    at = end < 0 ? text.length : end + 1;
    number++;
    const [, sha1] = LINE.exec(line) ?? [];
    if (sha1 !== undefined) {
      const { size } = infoHashes;
      if (infoHashes.add(sha1.toLowerCase()).size === size) duplicates++;
    } else if (!EMPTY_LINE.test(line)) {
      bad.add(number);
    }
  }
  return { infoHashes, duplicates, badLines: bad.badLines, firstBadLines: bad.firstBadLines };
}

/** Counts the lines of a file that cannot be used. */
export class BadLines {
  badLines = 0;
  readonly firstBadLines: number[] = [];

  add(number: number): void {
    this.badLines++;
    if (this.firstBadLines.length < MAX_BAD_LINES) this.firstBadLines.push(number);
  }
}

/** Continues "the file has". @param what the lines lack */
export function badLinesText(
  { badLines, firstBadLines }: Pick<InfoHashList, 'badLines' | 'firstBadLines'>,
  what = 'info-hash',
): string {
  const where = `${firstBadLines.join(', ')}${badLines > firstBadLines.length ? ', ...' : ''}`;
  return badLines === 1 ? `no ${what} on line ${where}` : `no ${what} on ${badLines} lines (${where})`;
}
