import { formatInfoHash, INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { type ContentNumber, type ContentsSort, contentNumbers } from '../../base/content.ts';
import type { ContentsOrder } from '../../base/content-queries.ts';
import { formatCursor, parseCursor } from './cursor.ts';
import { FirstRows } from './first-rows.ts';

/** With more contents than this there is no searching and sorting, since the index would take more than a gigabyte. */
export const MAX_CONTENTS = 8_000_000;
/** A shorter text is not compared with the sha1: it is more likely part of a name. */
export const MIN_SHA1_PREFIX = 4;

/** The fields of a content in the order of `selectContents`. */
export type ContentRow = readonly [sha1: string, name: string | null, ...numbers: (number | null)[]];

export interface IndexQuery {
  /** Part of the name, ignoring case, or the first digits of the sha1 (MIN_SHA1_PREFIX or more). */
  readonly search: string;
  readonly sort: ContentsSort;
  readonly order: ContentsOrder;
  /** `next` of the previous page. */
  readonly after: string | undefined;
  readonly limit: number;
}

export interface IndexPage {
  readonly sha1s: readonly string[];
  readonly next: string | null;
  /** Number of matches on all pages. */
  readonly total: number;
}

/** There are more contents than MAX_CONTENTS. */
export class TooManyContentsError extends CodedError<'TOO_MANY_CONTENTS'> {
  override readonly name = 'TooManyContentsError';
  constructor() {
    super(
      'TOO_MANY_CONTENTS',
      `there are more than ${MAX_CONTENTS} contents, too many to search and sort; list them in the order of their sha1`,
    );
  }
}

/**
 * Holds all contents in memory for searching and sorting: columns of numbers, and one buffer with all names. A query
 * scans the columns once and keeps the rows of the requested page; a search scans the names once. Both take tens of
 * milliseconds for a million contents. Nothing is kept sorted, so building the index is fast.
 *
 * Rows are in the order of their sha1, which also decides between equal values.
 *
 * A million contents take about 2 s and 120 MB to build, and five times as long if all have places. A query then takes
 * 1 to 40 ms, or 90 ms if nearly all of them match.
 */
export class ContentsIndex {
  #rows = 0;
  #capacity = 0;
  #hashes = Buffer.alloc(0);
  /** A column for each of `contentNumbers`; NaN if unknown. */
  #numbers = contentNumbers.map(() => new Float64Array(0));
  /** Case-folded names, each followed by SEPARATOR. The name of row `r` starts at `nameAt[r]`. */
  #names: Buffer = Buffer.alloc(0);
  #nameAt = new Uint32Array(1);
  /** The first bytes of each name as a number that sorts the same way. Most comparisons need nothing else. */
  #nameKeys = new Float64Array(0);

  get rows(): number {
    return this.#rows;
  }

  /**
   * Adds a content. Its sha1 must follow all earlier ones.
   * @throws {TooManyContentsError}
   */
  add(fields: ContentRow): void {
    const sha1 = fields[0];
    const name = fields[1];
    const row = this.#rows;
    if (row === MAX_CONTENTS) throw new TooManyContentsError();
    if (row === this.#capacity) this.#grow();
    this.#hashes.write(sha1, row * INFO_HASH_BYTES, 'hex');
    for (let i = 0; i < this.#numbers.length; i++)
      this.#numbers[i][row] = (fields[2 + i] as number | null) ?? Number.NaN;
    const at = this.#nameAt[row];
    const end = at + this.#writeName(at, name ?? '');
    this.#names[end] = SEPARATOR;
    this.#nameAt[row + 1] = end + 1;
    this.#nameKeys[row] = end === at ? Number.NaN : nameKey(this.#names, at, end);
    this.#rows++;
  }

  /** @throws {CursorError} if `after` is not a cursor for this order */
  query({ search, sort, order, after, limit }: IndexQuery): IndexPage {
    const matches = search === '' ? undefined : this.#search(search);
    const total = matches?.length ?? this.#rows;
    const ordering = this.#ordering(sort, order);
    const position = after === undefined ? undefined : this.#position(after, ordering);
    // One extra row shows whether there is a next page.
    const first = new FirstRows(limit + 1, (a, b) => this.#comesFirst(ordering, a, b));
    for (let i = 0; i < total; i++) {
      const row = matches === undefined ? i : matches[i];
      if (position === undefined || this.#isBehind(ordering, row, position)) first.offer(row);
    }
    const rows = first.sorted();
    const page = rows.slice(0, limit);
    return {
      sha1s: page.map((row) => this.#sha1(row)),
      next: rows.length > limit ? this.#cursor(page[page.length - 1], sort) : null,
      total,
    };
  }

  #ordering(sort: ContentsSort, order: ContentsOrder): Ordering {
    const direction = order === 'desc' ? -1 : 1;
    // A missing name or size is NaN, which comes last in either direction.
    const keyOf = (column: ArrayLike<number>) => (row: number) => {
      const key = direction * column[row];
      return Number.isNaN(key) ? Number.POSITIVE_INFINITY : key;
    };
    switch (sort) {
      case 'sha1':
        return { sort, direction, key: (row) => direction * row };
      case 'name':
        return { sort, direction, key: keyOf(this.#nameKeys) };
      default:
        return { sort, direction, key: keyOf(this.#column(sort)) };
    }
  }

  #column(name: ContentNumber): Float64Array {
    return this.#numbers[contentNumbers.indexOf(name)];
  }

  #comesFirst({ sort, direction, key }: Ordering, a: number, b: number): boolean {
    const keyA = key(a);
    const keyB = key(b);
    if (keyA !== keyB) return keyA < keyB;
    if (sort === 'name') {
      const names = this.#names;
      const compared = names.compare(names, this.#nameAt[b], this.#nameEnd(b), this.#nameAt[a], this.#nameEnd(a));
      if (compared !== 0) return direction * compared < 0;
    }
    return a < b;
  }

  #isBehind({ sort, direction, key }: Ordering, row: number, position: Position): boolean {
    const keyOfRow = key(row);
    if (keyOfRow !== position.key) return keyOfRow > position.key;
    if (sort === 'name') {
      const compared = this.#names.compare(
        position.name,
        0,
        position.name.length,
        this.#nameAt[row],
        this.#nameEnd(row),
      );
      if (compared !== 0) return direction * compared > 0;
    }
    return row >= position.row;
  }

  /** The cursor's content may have changed or disappeared, so only its old position counts. */
  #position(cursor: string, { sort, direction }: Ordering): Position {
    const { sha1, value } = parseCursor(cursor, sort);
    const row = this.#lowerBound(sha1);
    const isThere = row < this.#rows && this.#sha1(row) === sha1;
    const behind = isThere ? row + 1 : row;
    if (sort === 'sha1') return { key: direction * (isThere ? row : row - 0.5), name: NO_NAME, row: behind };
    if (value === undefined) return { key: Number.POSITIVE_INFINITY, name: NO_NAME, row: behind };
    if (typeof value === 'number') return { key: direction * value, name: NO_NAME, row: behind };
    return { key: direction * nameKey(value, 0, value.length), name: value, row: behind };
  }

  #cursor(row: number, sort: ContentsSort): string {
    const sha1 = this.#sha1(row);
    switch (sort) {
      case 'sha1':
        return formatCursor(sha1, undefined);
      case 'name': {
        const name = this.#names.subarray(this.#nameAt[row], this.#nameEnd(row));
        return formatCursor(sha1, name.length === 0 ? undefined : name);
      }
      default: {
        const value = this.#column(sort)[row];
        return formatCursor(sha1, Number.isNaN(value) ? undefined : value);
      }
    }
  }

  /** The matching rows, in ascending order. */
  #search(search: string): Uint32Array {
    const needle = Buffer.from(folded(search));
    const rows = new GrowingRows();
    const names = this.#names.subarray(0, this.#nameAt[this.#rows]);
    let [prefixed, prefixedEnd] = this.#rowsWithPrefix(search);
    for (let row = 0; ; row++) {
      const at = needle.length === 0 ? -1 : names.indexOf(needle, this.#nameAt[row]);
      row = at === -1 ? this.#rows : this.#rowAt(at, row);
      while (prefixed < Math.min(row, prefixedEnd)) rows.push(prefixed++);
      if (row === this.#rows) return rows.taken();
      rows.push(row);
      if (prefixed === row) prefixed++;
    }
  }

  /** The range of rows whose sha1 starts with this text: first, end (exclusive). */
  #rowsWithPrefix(search: string): [number, number] {
    const prefix = search.trim().toLowerCase();
    if (!/^[0-9a-f]*$/.test(prefix) || prefix.length < MIN_SHA1_PREFIX || prefix.length > SHA1_DIGITS) return [0, 0];
    const last = this.#lowerBound(prefix.padEnd(SHA1_DIGITS, 'f'));
    const isThere = last < this.#rows && this.#sha1(last).startsWith(prefix);
    return [this.#lowerBound(prefix.padEnd(SHA1_DIGITS, '0')), isThere ? last + 1 : last];
  }

  /** The row whose name contains the byte at `at`. It is row `from` or a later one. */
  #rowAt(at: number, from: number): number {
    let low = from;
    let high = this.#rows;
    // With many matches, the next one is only a few rows away.
    for (let step = 1; low + step < high; step *= 2) {
      if (this.#nameAt[low + step] > at) high = low + step;
      else low += step;
    }
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (this.#nameAt[middle] <= at) low = middle;
      else high = middle;
    }
    return low;
  }

  /** The first row whose sha1 is equal or greater. */
  #lowerBound(sha1: string): number {
    const hash = Buffer.from(sha1, 'hex');
    const hashes = this.#hashes;
    let low = 0;
    let high = this.#rows;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const at = middle * INFO_HASH_BYTES;
      if (hashes.compare(hash, 0, INFO_HASH_BYTES, at, at + INFO_HASH_BYTES) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #sha1(row: number): string {
    return formatInfoHash(this.#hashes.subarray(row * INFO_HASH_BYTES, (row + 1) * INFO_HASH_BYTES));
  }

  #nameEnd(row: number): number {
    return this.#nameAt[row + 1] - 1;
  }

  /** @returns the number of bytes written */
  #writeName(at: number, name: string): number {
    const text = folded(name);
    // The longest possible UTF-8 encoding, plus the separator.
    const most = at + 3 * text.length + 1;
    if (most > this.#names.length) {
      const longer = Buffer.alloc(Math.max(most, 2 * this.#names.length));
      this.#names.copy(longer);
      this.#names = longer;
    }
    return this.#names.write(text, at);
  }

  #grow(): void {
    const capacity = Math.max(LEAST_CAPACITY, 2 * this.#capacity);
    this.#hashes = Buffer.from(grown(Uint8Array, this.#hashes, capacity * INFO_HASH_BYTES).buffer);
    this.#numbers = this.#numbers.map((column) => grown(Float64Array, column, capacity));
    this.#nameAt = grown(Uint32Array, this.#nameAt, capacity + 1);
    this.#nameKeys = grown(Float64Array, this.#nameKeys, capacity);
    this.#capacity = capacity;
  }
}

interface Ordering {
  readonly sort: ContentsSort;
  readonly direction: 1 | -1;
  /** Rows are sorted by this key. */
  readonly key: (row: number) => number;
}

/** A position between two rows. */
interface Position {
  readonly key: number;
  readonly name: Uint8Array;
  /** Among rows with an equal key, those from this row on come after the position. */
  readonly row: number;
}

/** A growing list of row numbers. */
class GrowingRows {
  #rows = new Uint32Array(LEAST_CAPACITY);
  #length = 0;

  push(row: number): void {
    if (this.#length === this.#rows.length) this.#rows = grown(Uint32Array, this.#rows, 2 * this.#length);
    this.#rows[this.#length++] = row;
  }

  taken(): Uint32Array {
    return this.#rows.subarray(0, this.#length);
  }
}

const LEAST_CAPACITY = 1_024;
const SHA1_DIGITS = 2 * INFO_HASH_BYTES;
const SEPARATOR = 0x0a;
const NO_NAME = new Uint8Array(0);
/** Number of leading bytes of a name in its sort key. A JavaScript number is exact up to 53 bits, so 6 bytes fit. */
const KEY_BYTES = 6;

/**
 * Folds case and normalises accents, so that names which differ only in these are equal. The result never contains the
 * separator.
 */
function folded(name: string): string {
  return name.normalize('NFC').toLowerCase().replaceAll('\n', ' ');
}

function nameKey(names: Uint8Array, at: number, end: number): number {
  let key = 0;
  for (let i = 0; i < KEY_BYTES; i++) key = key * 256 + (at + i < end ? names[at + i] : 0);
  return key;
}

function grown<T extends Uint8Array | Uint32Array | Float64Array>(
  type: new (length: number) => T,
  array: T,
  length: number,
): T {
  const longer = new type(length);
  longer.set(array);
  return longer;
}
