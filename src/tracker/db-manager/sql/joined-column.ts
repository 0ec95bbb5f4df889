import { corruption } from '../../../runtime/files/sqlite-file.ts';

/** Returns the SQL that joins a column of all rows, or of those that meet a condition, for `JoinedColumn`. No value may be NULL. */
export function joined(column: string, condition?: string): string {
  return `CAST(group_concat(${column})${condition === undefined ? '' : ` FILTER (WHERE ${condition})`} AS BLOB)`;
}

/** Reads the values of many rows, which SQLite has joined with commas, one after the other. */
export class JoinedColumn {
  readonly #bytes: Buffer;
  #at = 0;

  /** @param bytes null if there was no row */
  constructor(bytes: Uint8Array | null) {
    this.#bytes = bytes === null ? Buffer.alloc(0) : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** The last value, as text. */
  get last(): string {
    return this.#bytes.toString('latin1', this.#bytes.lastIndexOf(COMMA) + 1);
  }

  /** Returns the next value as the nearest number. */
  number(): number {
    const bytes = this.#bytes;
    const first = this.#at;
    const end = Math.min(bytes.length, first + EXACT_DIGITS);
    let at = first;
    let value = 0;
    for (; at < end; at++) {
      const digit = bytes[at] - ZERO;
      if (digit >>> 0 > 9) break;
      value = value * 10 + digit;
    }
    if (at === first || (at < bytes.length && bytes[at] !== COMMA)) return Number(this.text());
    this.#at = at + 1;
    return value;
  }

  /** Returns the next value as text. @throws an error like those of SQLite if there is none */
  text(): string {
    const from = this.#at;
    if (from >= this.#bytes.length) throw corruption('a row lacks a value');
    const comma = this.#bytes.indexOf(COMMA, from);
    const to = comma < 0 ? this.#bytes.length : comma;
    this.#at = to + 1;
    return this.#bytes.toString('latin1', from, to);
  }
}

const COMMA = 0x2c;
const ZERO = 0x30;
/** Every integer of this many digits fits into a float64. */
const EXACT_DIGITS = 15;
