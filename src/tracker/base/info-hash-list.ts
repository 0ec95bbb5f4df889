import { INFO_HASH_BYTES } from '../../bittorrent/info-hash.ts';
import { UserTextError, userTextParts } from '../../runtime/files/user-text.ts';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import { eachLine } from '../../runtime/text/lines.ts';
import { MAX_LISTED } from './admission.ts';
import { countOf, type PackedHashes, sortedSet } from './packed-hashes.ts';

/** Enough for more info-hashes than a list can hold. Anything longer is some other file. */
const MAX_LIST_FILE_BYTES = 256 << 20;
/** Maximum number of bad lines to remember. */
const MAX_BAD_LINES = 10;
/**
 * An info-hash of 20 bytes, or of 32 bytes for a v2 torrent, of which trackers get the first 20 (BEP 52). Whatever follows it after
 * anything but a letter or a digit is a comment or another column.
 */
const LINE = /^\s*"?([0-9a-f]{40})(?:[0-9a-f]{24})?(?![\p{L}\p{N}])/iu;
/** Also an empty row of a spreadsheet, and the rule that psql, sqlite3 and PowerShell print below a header. */
const EMPTY_LINE = /^[\s,;"+|-]*(?:#.*)?$/s;
/** A line with this is a damaged entry, and no header. */
const PART_OF_A_HASH = /[0-9a-f]{12}/i;

/** The content of a file with an info-hash on each line. */
export interface InfoHashList {
  /** Each once, in ascending order. */
  readonly infoHashes: PackedHashes;
  /** Lines with an info-hash that an earlier line has too. */
  readonly duplicates: number;
  /** Lines that have text but no info-hash. */
  readonly badLines: number;
  /** Numbers of the first of them, from 1. */
  readonly firstBadLines: readonly number[];
}

/**
 * Reads a list, such as the white-list of another tracker, without holding its text. Closes the stream.
 * @throws {UserTextError} or the stream's error; `fileProblem` explains both
 */
export async function readInfoHashList(stream: AsyncIterable<Buffer>): Promise<InfoHashList> {
  const parser = new InfoHashListParser();
  for await (const lines of userTextParts(stream, MAX_LIST_FILE_BYTES)) parser.add(lines);
  return parser.finish();
}

/** Does the same for a short text. @throws {UserTextError} */
export function parseInfoHashList(text: string): InfoHashList {
  const parser = new InfoHashListParser();
  parser.add(text);
  return parser.finish();
}

/** Skips empty lines, lines that begin with `#`, and a header above the info hashes. */
class InfoHashListParser {
  #hashes: Buffer<ArrayBuffer> = Buffer.from(new ArrayBuffer(0));
  #length = 0;
  #lines = 0;
  #hashLines = 0;
  #bad = new BadLines();
  #mayHaveHeader = false;

  /** @param text whole lines @throws {UserTextError} */
  add(text: string): void {
    for (const line of eachLine(text)) this.#addLine(line);
  }

  /** @throws {UserTextError} */
  finish(): InfoHashList {
    const infoHashes = this.#distinct();
    freeBuffer(this.#hashes);
    const { badLines, firstBadLines } = this.#bad;
    return { infoHashes, duplicates: this.#hashLines - countOf(infoHashes), badLines, firstBadLines };
  }

  #addLine(line: string): void {
    this.#lines++;
    const [, sha1] = LINE.exec(line) ?? [];
    if (sha1 !== undefined) {
      this.#addHash(sha1);
    } else if (!EMPTY_LINE.test(line)) {
      this.#mayHaveHeader = this.#bad.badLines === 0 && !PART_OF_A_HASH.test(line);
      this.#bad.add(this.#lines);
    }
  }

  #addHash(sha1: string): void {
    // Only now is it clear that the text above is no error message.
    if (this.#hashLines++ === 0 && this.#mayHaveHeader) this.#bad = new BadLines();
    if (this.#length === this.#hashes.length) this.#makeRoom();
    this.#length += this.#hashes.write(sha1, this.#length, 'hex');
  }

  #makeRoom(): void {
    if (countOf(this.#hashes) < 2 * MAX_LISTED) {
      this.#hashes = Buffer.from(this.#hashes.buffer.transfer(2 * this.#length || INFO_HASH_BYTES));
      return;
    }
    const distinct = this.#distinct();
    this.#hashes.set(distinct);
    this.#length = distinct.length;
    freeBuffer(distinct);
  }

  #distinct(): PackedHashes {
    const distinct = sortedSet(this.#hashes.subarray(0, this.#length));
    if (countOf(distinct) <= MAX_LISTED) return distinct;
    throw new UserTextError('TOO_LONG', `it has more than ${MAX_LISTED} info-hashes, which no list holds; remove some`);
  }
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
