import type { ContentFile } from './content-layout.ts';

/** An entry of `files`. Its path lacks the torrent's name, which may come later in the file. */
export type FolderFile = Omit<ContentFile, 'offset' | 'path'> & { path: string[] };

/** BitComet marks its pad files only by their names. They contain zeros, like those of BEP 47. */
const BITCOMET_PAD = '_____padding_file_';

/** Returns the kind of a file without attributes. */
export function kindByName(path: readonly string[]): 'file' | 'pad' {
  return path[path.length - 1].startsWith(BITCOMET_PAD) ? 'pad' : 'file';
}

/**
 * Reads the usual entries of `files` in canonical encoding: a length and a path (BEP 3), and at most the attribute of a pad file or
 * an executable one (BEP 47). This takes a third of the decoder's time for a torrent with many files, and creates no temporary values.
 */
export class PlainFileEntries {
  readonly #bytes: Uint8Array;
  #at = 0;
  /**
   * The names in the path of the previous entry, and where each starts and ends in the input. Neighbouring files are usually in
   * the same folders, so most names can be reused.
   */
  readonly #names: string[] = [];
  readonly #starts: number[] = [];
  readonly #ends: number[] = [];

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** The offset after the last entry that was read. */
  get end(): number {
    return this.#at;
  }

  /** Reads the entry at `start`. Returns undefined if it has another form, which the decoder must read. */
  read(start: number): FolderFile | undefined {
    this.#at = start;
    const isPlain = this.#skip(PLAIN);
    const executable = !isPlain && this.#skip(EXECUTABLE);
    const isPad = !isPlain && !executable;
    if (isPad && !this.#skip(PAD)) return undefined;
    const length = this.#digits(MAX_LENGTH_DIGITS);
    if (length < 0 || !this.#skip(BEFORE_PATH)) return undefined;
    let depth = 0;
    while (this.#bytes[this.#at] !== END) {
      if (depth === MAX_NAMES || this.#name(depth++) === undefined) return undefined;
    }
    if (depth === 0 || !this.#skip(BEHIND_PATH)) return undefined;
    // An array that grows has room for 17 names, which would double the memory of a file.
    const path = this.#names.slice(0, depth);
    return { path, length, kind: isPad ? 'pad' : kindByName(path), executable };
  }

  #skip(expected: Uint8Array): boolean {
    for (let i = 0; i < expected.length; i++) if (this.#bytes[this.#at + i] !== expected[i]) return false;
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

  #name(depth: number): string | undefined {
    const bytes = this.#bytes;
    const length = this.#digits(MAX_NAME_DIGITS);
    if (length < 0 || bytes[this.#at] !== COLON) return undefined;
    const start = this.#at + 1;
    const end = start + length;
    if (end > bytes.length) return undefined;
    this.#at = end;
    if (!this.#isSame(depth, start, end)) {
      this.#names[depth] = utf8.decode(bytes.subarray(start, end));
      this.#starts[depth] = start;
      this.#ends[depth] = end;
    }
    return this.#names[depth];
  }

  #isSame(depth: number, start: number, end: number): boolean {
    const former = this.#starts[depth];
    if (former === undefined || this.#ends[depth] - former !== end - start) return false;
    // Compare backwards, because numbered names differ at the end.
    for (let i = end - start - 1; i >= 0; i--) if (this.#bytes[former + i] !== this.#bytes[start + i]) return false;
    return true;
  }
}

const bytesOf = (text: string) => new TextEncoder().encode(text);
const PLAIN = bytesOf('d6:lengthi');
const EXECUTABLE = bytesOf('d4:attr1:x6:lengthi');
const PAD = bytesOf('d4:attr1:p6:lengthi');
const BEFORE_PATH = bytesOf('e4:pathl');
const BEHIND_PATH = bytesOf('ee');
const END = 0x65; // e
const COLON = 0x3a;
const ZERO = 0x30;
const NINE = 0x39;
/** Numbers with up to this many decimal digits are always safe integers. */
const MAX_LENGTH_DIGITS = 15;
const MAX_NAME_DIGITS = 4;
const MAX_NAMES = 64;
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
