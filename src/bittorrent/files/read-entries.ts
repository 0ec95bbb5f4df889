import { BEFORE_PATH, BEHIND_PATH, bytesOf, COLON, EXECUTABLE, PAD, PLAIN, ZERO } from './entry-bytes.ts';
import { FLAGS, TOP } from './file-columns.ts';
import type { TableBuilder } from './table-builder.ts';

/** BitComet marks its pad files only by their names. They contain zeros, like those of BEP 47. */
const BITCOMET_PAD = '_____padding_file_';

/** Returns whether a file without attributes is a pad file. */
export function hasPadName(path: readonly string[]): boolean {
  return path[path.length - 1].startsWith(BITCOMET_PAD);
}

/**
 * Reads the usual entries of `files` in canonical encoding: a length and a path (BEP 3), and at most the attribute of a
 * pad file or an executable one (BEP 47). It creates no value for a file, and is many times as fast as the decoder.
 */
export class PlainEntries {
  readonly #bytes: Uint8Array;
  readonly #table: TableBuilder;
  #at = 0;
  /** Where each name of the present entry starts and ends in the input. */
  readonly #starts: number[] = [];
  readonly #ends: number[] = [];
  /** The folders of the previous entry, outermost first. Neighbouring files are usually in the same ones. */
  readonly #way: { readonly start: number; readonly end: number; readonly folder: number }[] = [];

  constructor(bytes: Uint8Array, table: TableBuilder) {
    this.#bytes = bytes;
    this.#table = table;
  }

  /**
   * Adds the entry at `start` to the table.
   * @returns the offset after it; undefined if it has another form, which the decoder must read
   * @throws {ContentLayoutError}
   */
  read(start: number): number | undefined {
    this.#at = start;
    let flags = 0;
    if (this.#skip(EXECUTABLE)) flags = FLAGS.executable;
    else if (this.#skip(PAD)) flags = FLAGS.pad;
    else if (!this.#skip(PLAIN)) return undefined;
    const length = this.#digits(MAX_LENGTH_DIGITS);
    if (length < 0 || !this.#skip(BEFORE_PATH)) return undefined;
    let depth = 0;
    while (this.#bytes[this.#at] !== END) if (depth === MAX_NAMES || !this.#name(depth++)) return undefined;
    if (depth === 0 || !this.#skip(BEHIND_PATH)) return undefined;
    this.#add(depth - 1, length, flags);
    return this.#at;
  }

  #add(depth: number, length: number, flags: number): void {
    const folder = this.#folder(depth);
    const start = this.#starts[depth];
    const end = this.#ends[depth];
    const isUnmarked = flags !== FLAGS.pad && end - start >= PAD_NAME.length && this.#has(PAD_NAME, start);
    const all = isUnmarked ? flags | FLAGS.pad | FLAGS.unmarked : flags;
    let at = start;
    while (at < end && this.#bytes[at] < 0x80) at++;
    // Invalid UTF-8 becomes U+FFFD, so that names with equal text have equal bytes.
    const valid = at < end ? bytesOf(this.#text(depth)) : undefined;
    if (valid) this.#table.addBytes(folder, valid, 0, valid.length, length, all);
    else this.#table.addBytes(folder, this.#bytes, start, end, length, all);
  }

  /** Returns the number of the folder that the first names of the entry lead to. */
  #folder(names: number): number {
    let folder = TOP;
    for (let depth = 0; depth < names; depth++) {
      if (!this.#isAsBefore(depth)) {
        this.#way.length = depth;
        const inner = this.#table.folderIn(folder, this.#text(depth));
        this.#way.push({ start: this.#starts[depth], end: this.#ends[depth], folder: inner });
      }
      folder = this.#way[depth].folder;
    }
    return folder;
  }

  #isAsBefore(depth: number): boolean {
    if (depth >= this.#way.length) return false;
    const former = this.#way[depth];
    const start = this.#starts[depth];
    const length = this.#ends[depth] - start;
    if (former.end - former.start !== length) return false;
    // Numbered names differ at the end.
    for (let i = length - 1; i >= 0; i--) if (this.#bytes[former.start + i] !== this.#bytes[start + i]) return false;
    return true;
  }

  #text(depth: number): string {
    return utf8.decode(this.#bytes.subarray(this.#starts[depth], this.#ends[depth]));
  }

  #has(expected: Uint8Array, at: number): boolean {
    for (let i = 0; i < expected.length; i++) if (this.#bytes[at + i] !== expected[i]) return false;
    return true;
  }

  #skip(expected: Uint8Array): boolean {
    if (!this.#has(expected, this.#at)) return false;
    this.#at += expected.length;
    return true;
  }

  /** @returns the number at this position, or -1 if there is none or it has a leading zero or too many digits */
  #digits(max: number): number {
    const start = this.#at;
    let value = 0;
    for (let byte = this.#bytes[this.#at]; byte >= ZERO && byte <= NINE; byte = this.#bytes[++this.#at]) {
      value = value * 10 + (byte - ZERO);
    }
    const count = this.#at - start;
    return count === 0 || count > max || (count > 1 && this.#bytes[start] === ZERO) ? -1 : value;
  }

  #name(depth: number): boolean {
    const length = this.#digits(MAX_NAME_DIGITS);
    if (length < 0 || this.#bytes[this.#at] !== COLON) return false;
    this.#starts[depth] = this.#at + 1;
    this.#at += 1 + length;
    this.#ends[depth] = this.#at;
    return this.#at <= this.#bytes.length;
  }
}

const PAD_NAME = bytesOf(BITCOMET_PAD);
const END = 0x65; // e
const NINE = 0x39;
/** Numbers with up to this many decimal digits are always safe integers. */
const MAX_LENGTH_DIGITS = 15;
const MAX_NAME_DIGITS = 4;
const MAX_NAMES = 64;
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
