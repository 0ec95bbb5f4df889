// Bencoding (BEP 3), strict in both directions. Every value has exactly one encoding, so encoding a decoded value gives
// the same bytes again. Any deviation is an error with its offset: leading zeros, -0, unsorted or duplicate keys,
// trailing bytes. The order of keys can be relaxed (`anyOrder`), because many torrents and trackers get it wrong and
// the meaning is still clear. Torrent files, which are never encoded again, are read with all the mistakes that
// libtorrent accepts (`lenient`).
//
// Strings are returned as views of the input. Dictionary keys are byte strings, with one character per byte. They sort
// like their bytes, can hold an info-hash, and equal the string literals of the BEPs' ASCII keys.

import { CodedError } from '../runtime/coded-error.ts';

export const DEFAULT_MAX_BYTES = 16 * 1024 * 1024;
export const DEFAULT_MAX_DEPTH = 100;
/** Limits the memory that an input can cost, since two bytes are enough for an empty dictionary. */
export const DEFAULT_MAX_VALUES = 2_000_000;
export const MAX_INTEGER_DIGITS = 256;
export const MAX_KEY_BYTES = 1024;

/** Safe integers are numbers, larger ones bigints. */
export type BencodeValue = number | bigint | Uint8Array | BencodeValue[] | BencodeDictionary;

export interface DecodeOptions {
  /** Longest input, in bytes. */
  maxBytes?: number;
  /** Maximum nesting of lists and dictionaries. */
  maxDepth?: number;
  /** Maximum number of values in memory, including containers but not keys. Those of `items` leave it again. */
  maxValues?: number;
  /** Accept keys in any order. Duplicates are still refused. */
  anyOrder?: boolean;
  /** Also accept leading zeros, -0, and duplicate keys, of which the first counts. */
  lenient?: boolean;
  /** A list that may be long: its items are passed on one by one while reading, and left out of the value. */
  items?: ListItems;
}

/** A list whose items are passed to `take`. If `take` throws, decoding ends with that error. */
export interface ListItems {
  /** The keys that lead from the outermost dictionary to the list, through dictionaries only. */
  readonly path: readonly string[];
  take(item: BencodeValue): void;
  /**
   * A faster way to read simple items, if there is one.
   * @returns the offset after the item at `at`, or after further ones; undefined if it must be decoded
   */
  read?(at: number): number | undefined;
}

/** Input of `encode`. Text is written as UTF-8. Keys with the value undefined are left out. */
export type BencodeInput =
  | BencodeValue
  | string
  | readonly BencodeInput[]
  | ReadonlyMap<string, BencodeInput>
  | { readonly [key: string]: BencodeInput | undefined };

export type BencodeErrorCode =
  | 'UNEXPECTED_END'
  | 'UNEXPECTED_BYTE'
  | 'INVALID_INTEGER'
  | 'INVALID_LENGTH'
  | 'INVALID_KEY'
  | 'UNSORTED_KEY'
  | 'DUPLICATE_KEY'
  | 'TRAILING_BYTES'
  | 'NOT_A_DICTIONARY'
  | 'TOO_LARGE'
  | 'TOO_DEEP'
  | 'TOO_MANY_VALUES'
  | 'NOT_ENCODABLE';

export class BencodeError extends CodedError<BencodeErrorCode> {
  /** Where in the input the error is. For `encode`: the number of bytes written before it. */
  readonly offset: number;
  override readonly name = 'BencodeError';

  constructor(code: BencodeErrorCode, offset: number, message: string) {
    super(code, `${message}, at byte ${offset}`);
    this.offset = offset;
  }
}

/** A decoded dictionary. It is immutable and gives access to the original bytes of each value. */
export class BencodeDictionary {
  readonly #bytes: Uint8Array;
  /** In ascending order. `#values` and the (start, end) pairs in `#spans` have the same order. */
  readonly #keys: readonly string[];
  readonly #values: readonly BencodeValue[];
  readonly #spans: readonly number[];

  constructor(bytes: Uint8Array, keys: readonly string[], values: readonly BencodeValue[], spans: readonly number[]) {
    this.#bytes = bytes;
    this.#keys = keys;
    this.#values = values;
    this.#spans = spans;
  }

  get size(): number {
    return this.#keys.length;
  }

  get(key: string): BencodeValue | undefined {
    const index = this.#find(key);
    return index < 0 ? undefined : this.#values[index];
  }

  has(key: string): boolean {
    return this.#find(key) >= 0;
  }

  /** The bytes from which the value of `key` was decoded. The info-hash is the SHA-1 of `span('info')`. */
  span(key: string): Uint8Array | undefined {
    const index = this.#find(key);
    return index < 0 ? undefined : this.#bytes.subarray(this.#spans[2 * index], this.#spans[2 * index + 1]);
  }

  /** Iterates over keys and values, in the byte order of the keys. */
  *[Symbol.iterator](): IterableIterator<[string, BencodeValue]> {
    for (const [index, key] of this.#keys.entries()) yield [key, this.#values[index]];
  }

  #find(key: string): number {
    let low = 0;
    let high = this.#keys.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#keys[middle] < key) low = middle + 1;
      else high = middle;
    }
    return this.#keys[low] === key ? low : -1;
  }
}

/** Decodes a single value that fills all of `bytes`. @throws {BencodeError} */
export function decode(bytes: Uint8Array, options: DecodeOptions = {}): BencodeValue {
  const { value, end } = decodePrefix(bytes, options);
  if (end !== bytes.length) {
    throw new BencodeError('TRAILING_BYTES', end, `${bytes.length - end} bytes follow the value`);
  }
  return value;
}

/** Like `decode`, but accepts only a dictionary. @throws {BencodeError} */
export function decodeDictionary(bytes: Uint8Array, options: DecodeOptions = {}): BencodeDictionary {
  const value = decode(bytes, options);
  if (value instanceof BencodeDictionary) return value;
  throw new BencodeError('NOT_A_DICTIONARY', 0, 'a dictionary is expected');
}

/**
 * Decodes the value at the start of `bytes` and returns where it ends. Anything may follow it, such as the piece in BEP
 * 9. Open containers are kept in an array, so no input can overflow the call stack.
 * @throws {BencodeError}
 */
export function decodePrefix(bytes: Uint8Array, options: DecodeOptions = {}): { value: BencodeValue; end: number } {
  const { maxBytes = DEFAULT_MAX_BYTES, maxDepth = DEFAULT_MAX_DEPTH, maxValues = DEFAULT_MAX_VALUES } = options;
  const { lenient = false, anyOrder = lenient, items } = options;
  if (bytes.length > maxBytes) {
    throw new BencodeError(
      'TOO_LARGE',
      maxBytes,
      `the input has ${bytes.length} bytes; at most ${maxBytes} are allowed`,
    );
  }
  const cursor: Cursor = { bytes, at: 0, lenient };
  const open: Container[] = [];
  let hasTaken = false;
  let values = 0;
  /** The number of values before the next of `items`. */
  let keptValues = 0;
  for (;;) {
    const container = open.at(-1);
    const byte = bytes[cursor.at];
    let value: BencodeValue;
    if (container && byte === END) {
      value = close(container, cursor);
      open.pop();
    } else if (container?.keys && container.keys.length === container.values.length) {
      readKey(container, cursor, anyOrder);
      continue;
    } else {
      const read = container?.isTaken ? items?.read?.(cursor.at) : undefined;
      if (read !== undefined) {
        cursor.at = read;
        continue;
      }
      if (container?.isTaken) keptValues = values;
      if (++values > maxValues) {
        throw new BencodeError('TOO_MANY_VALUES', cursor.at, `the input has more than ${maxValues} values`);
      }
      if (byte === LIST || byte === DICTIONARY) {
        if (open.length >= maxDepth) {
          throw new BencodeError('TOO_DEEP', cursor.at, `more than ${maxDepth} nested lists or dictionaries`);
        }
        const isTaken: boolean = byte === LIST && items !== undefined && !hasTaken && leadsTo(open, items.path);
        hasTaken ||= isTaken;
        open.push(byte === LIST ? { values: [], isTaken } : { values: [], keys: [], spans: [] });
        cursor.at++;
        continue;
      }
      value = byte === INTEGER ? readInteger(cursor) : readString(cursor);
    }
    const parent = open.at(-1);
    if (!parent) return { value, end: cursor.at };
    if (parent.isTaken) {
      items?.take(value);
      values = keptValues;
      continue;
    }
    parent.values.push(value);
    parent.spans?.push(cursor.at);
  }
}

/**
 * Returns the canonical encoding. Numbers must be safe integers. Keys must be byte strings and are sorted here.
 * @throws {BencodeError} NOT_ENCODABLE, INVALID_KEY or TOO_DEEP
 */
export function encode(value: BencodeInput): Uint8Array {
  const output = new Output();
  write(output, value, 0);
  return output.finish();
}

const END = 0x65; // e
const INTEGER = 0x69; // i
const LIST = 0x6c; // l
const DICTIONARY = 0x64; // d
const COLON = 0x3a;
const MINUS = 0x2d;
const ZERO = 0x30;
const NINE = 0x39;
/** Numbers with up to this many decimal digits are always safe integers. */
const SAFE_DIGITS = 15;
const NOT_ASCII = /[\u0080-\uffff]/;

// ---- Decoding ----

interface Cursor {
  readonly bytes: Uint8Array;
  readonly lenient: boolean;
  at: number;
}

/**
 * An open list, or an open dictionary if it has keys. `spans` holds start and end of each value, and the start of an
 * open one.
 */
interface Container {
  readonly values: BencodeValue[];
  readonly keys?: string[];
  readonly spans?: number[];
  /** A key came after one that should follow it. */
  isUnsorted?: boolean;
  /** The items are passed on one by one. */
  readonly isTaken?: boolean;
}

/** Whether the next value is the one at this path of keys. */
function leadsTo(open: readonly Container[], path: readonly string[]): boolean {
  return open.length === path.length && open.every(({ keys }, depth) => keys?.at(-1) === path[depth]);
}

function close(container: Container, cursor: Cursor): BencodeValue {
  const { values, keys, spans } = container;
  if (!keys || !spans) {
    cursor.at++;
    return values;
  }
  if (keys.length !== values.length) {
    throw new BencodeError('UNEXPECTED_BYTE', cursor.at, `expected a value, found the end of the dictionary`);
  }
  if (container.isUnsorted) return sorted(cursor, keys, values, spans);
  cursor.at++;
  return new BencodeDictionary(cursor.bytes, keys, values, spans);
}

/** Returns the dictionary that ends here, with sorted keys. */
function sorted(cursor: Cursor, keys: string[], values: BencodeValue[], spans: number[]): BencodeDictionary {
  const order = [...keys.keys()]
    .sort((a, b) => (keys[a] === keys[b] ? a - b : keys[a] < keys[b] ? -1 : 1))
    .filter((index, i, all) => i === 0 || keys[index] !== keys[all[i - 1]]);
  if (order.length < keys.length && !cursor.lenient) {
    throw new BencodeError('DUPLICATE_KEY', cursor.at, 'a key occurs twice in the dictionary that ends here');
  }
  cursor.at++;
  return new BencodeDictionary(
    cursor.bytes,
    order.map((i) => keys[i]),
    order.map((i) => values[i]),
    order.flatMap((i) => [spans[2 * i], spans[2 * i + 1]]),
  );
}

function readKey(container: Container, cursor: Cursor, anyOrder: boolean): void {
  const start = cursor.at;
  const length = skipString(cursor);
  if (length > MAX_KEY_BYTES) {
    throw new BencodeError('INVALID_KEY', start, `a key of ${length} bytes; at most ${MAX_KEY_BYTES} are allowed`);
  }
  let key = '';
  for (let at = cursor.at - length; at < cursor.at; at++) key += String.fromCharCode(cursor.bytes[at]);
  const previous = container.keys?.at(-1);
  if (previous !== undefined && key <= previous) {
    if (key === previous && !cursor.lenient) throw new BencodeError('DUPLICATE_KEY', start, 'a key occurs twice');
    if (!anyOrder) throw new BencodeError('UNSORTED_KEY', start, 'keys are not in the order of their bytes');
    container.isUnsorted = true;
  }
  container.keys?.push(key);
  container.spans?.push(cursor.at);
}

function readString(cursor: Cursor): Uint8Array {
  const length = skipString(cursor);
  return cursor.bytes.subarray(cursor.at - length, cursor.at);
}

/** Checks a string's length against the remaining input and skips the string. @returns its length */
function skipString(cursor: Cursor): number {
  const { bytes, at: start } = cursor;
  let at = start;
  let length = 0;
  while (isDigit(bytes[at])) {
    length = length * 10 + (bytes[at++] - ZERO);
    if (length > bytes.length - at) {
      throw new BencodeError('INVALID_LENGTH', start, 'a string is longer than the rest of the input');
    }
  }
  if (at === start) throw unexpected(cursor, 'a value');
  if (bytes[start] === ZERO && at - start > 1 && !cursor.lenient) {
    throw new BencodeError('INVALID_LENGTH', start, 'the length of a string has a leading zero');
  }
  cursor.at = at;
  if (bytes[at] !== COLON) throw unexpected(cursor, "':'");
  cursor.at = at + 1 + length;
  if (cursor.at > bytes.length) {
    throw new BencodeError('INVALID_LENGTH', start, 'a string is longer than the rest of the input');
  }
  return length;
}

function readInteger(cursor: Cursor): number | bigint {
  const { bytes, at: start } = cursor;
  const negative = bytes[start + 1] === MINUS;
  const first = start + (negative ? 2 : 1);
  let at = first;
  let value = 0;
  while (isDigit(bytes[at])) {
    if (at - first === MAX_INTEGER_DIGITS) {
      throw new BencodeError('INVALID_INTEGER', start, `an integer has more than ${MAX_INTEGER_DIGITS} digits`);
    }
    value = value * 10 + (bytes[at++] - ZERO);
  }
  const digits = at - first;
  cursor.at = at;
  if (digits === 0) throw unexpected(cursor, 'a digit');
  if (bytes[at] !== END) throw unexpected(cursor, "'e'");
  if (bytes[first] === ZERO && (negative || digits > 1) && !cursor.lenient) {
    throw new BencodeError(
      'INVALID_INTEGER',
      start,
      negative ? 'an integer starts with -0' : 'an integer has a leading zero',
    );
  }
  cursor.at = at + 1;
  if (digits <= SAFE_DIGITS) return negative ? 0 - value : value;
  const exact = BigInt(String.fromCharCode(...bytes.subarray(first, at)));
  const signed = negative ? -exact : exact;
  const safe = Number(signed);
  return Number.isSafeInteger(safe) ? safe : signed;
}

function unexpected(cursor: Cursor, expected: string): BencodeError {
  const byte = cursor.bytes[cursor.at];
  return byte === undefined
    ? new BencodeError('UNEXPECTED_END', cursor.at, `expected ${expected}, found the end of the input`)
    : new BencodeError('UNEXPECTED_BYTE', cursor.at, `expected ${expected}, found 0x${byte.toString(16)}`);
}

/** False for undefined, which is what reading past the end returns. */
function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= NINE;
}

// ---- Encoding ----

/** A buffer that doubles in size when it is full. */
class Output {
  #bytes = new Uint8Array(256);
  length = 0;

  /** Appends a byte string. */
  byteString(text: string): void {
    this.#reserve(text.length);
    const bytes = this.#bytes;
    const at = this.length;
    for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
    this.length += text.length;
  }

  bytes(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.length);
    this.length += bytes.length;
  }

  finish(): Uint8Array {
    return this.#bytes.slice(0, this.length);
  }

  #reserve(count: number): void {
    if (this.length + count <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(2 * this.#bytes.length, this.length + count));
    larger.set(this.#bytes.subarray(0, this.length));
    this.#bytes = larger;
  }
}

function write(output: Output, value: BencodeInput, depth: number): void {
  if (typeof value === 'string') {
    if (!value.isWellFormed()) throw notEncodable(output, 'text with a lone surrogate');
    // The encoder allocates a buffer, which takes many times as long as copying a name.
    if (NOT_ASCII.test(value)) writeString(output, new TextEncoder().encode(value));
    else writeByteString(output, value);
  } else if (value instanceof Uint8Array) {
    writeString(output, value);
  } else if (typeof value === 'number' || typeof value === 'bigint') {
    writeInteger(output, value);
  } else {
    if (depth === DEFAULT_MAX_DEPTH) {
      const message = `more than ${DEFAULT_MAX_DEPTH} nested lists or dictionaries`;
      throw new BencodeError('TOO_DEEP', output.length, message);
    }
    if (isArray(value)) {
      output.byteString('l');
      for (const item of value) write(output, item, depth + 1);
      output.byteString('e');
    } else {
      writeDictionary(output, entriesOf(output, value), depth);
    }
  }
}

function writeString(output: Output, bytes: Uint8Array): void {
  output.byteString(`${bytes.length}:`);
  output.bytes(bytes);
}

function writeByteString(output: Output, text: string): void {
  output.byteString(String(text.length));
  output.byteString(':');
  output.byteString(text);
}

function writeInteger(output: Output, value: number | bigint): void {
  if (typeof value === 'number' && !Number.isSafeInteger(value)) {
    throw notEncodable(output, `the number ${value}, which is not a safe integer`);
  }
  const digits = value.toString();
  if (digits.length > MAX_INTEGER_DIGITS + (value < 0 ? 1 : 0)) {
    throw notEncodable(output, `an integer of more than ${MAX_INTEGER_DIGITS} digits`);
  }
  output.byteString(`i${digits}e`);
}

function writeDictionary(output: Output, entries: [string, BencodeInput | undefined][], depth: number): void {
  // Byte strings sort like their bytes. Keys of an object are never equal.
  if (entries.some((entry, i) => i > 0 && entry[0] < entries[i - 1][0])) entries.sort(([a], [b]) => (a < b ? -1 : 1));
  output.byteString('d');
  for (const [key, value] of entries) {
    if (value === undefined) continue;
    if (!isKey(key)) {
      const message = `a key is 0 to ${MAX_KEY_BYTES} characters, each a byte (U+0000 to U+00FF)`;
      throw new BencodeError('INVALID_KEY', output.length, message);
    }
    writeByteString(output, key);
    write(output, value, depth + 1);
  }
  output.byteString('e');
}

function isKey(key: string): boolean {
  if (key.length > MAX_KEY_BYTES) return false;
  for (let i = 0; i < key.length; i++) if (key.charCodeAt(i) > 0xff) return false;
  return true;
}

function entriesOf(output: Output, value: Exclude<BencodeInput, readonly BencodeInput[]>) {
  if (value instanceof Map || value instanceof BencodeDictionary) return [...value] as [string, BencodeInput][];
  const prototype = value === null || typeof value !== 'object' ? undefined : Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null) {
    const fields = value as Readonly<Record<string, BencodeInput | undefined>>;
    return Object.keys(fields).map((key): [string, BencodeInput | undefined] => [key, fields[key]]);
  }
  throw notEncodable(output, typeof value === 'object' ? 'an object of a class, or null' : `a ${typeof value}`);
}

/** Array.isArray does not narrow the type of readonly arrays. */
function isArray(value: BencodeInput): value is readonly BencodeInput[] {
  return Array.isArray(value);
}

function notEncodable(output: Output, what: string): BencodeError {
  return new BencodeError('NOT_ENCODABLE', output.length, `${what} cannot be bencoded`);
}
