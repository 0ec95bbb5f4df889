// The fields of a manifest. Numbers of a fixed length are big-endian, and times are doubles. Counts are LEB128 in its shortest form.

import { free, grown } from '../../../bittorrent/files/growing-columns.ts';
import { ManifestError, MODE_BITS } from './manifest.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const MAX_COUNT_BYTES = 8;
const SHOWN_CHARACTERS = 100;
/** Which half of a 64-bit element holds its upper bits on this machine. */
const UPPER_WORD = new Uint32Array(BigUint64Array.of(1n).buffer)[0];

export function malformed(what: string): ManifestError {
  return new ManifestError('MALFORMED', `the manifest is damaged: ${what}`);
}

export function disagrees(how: string): ManifestError {
  return new ManifestError('OTHER_TORRENT', `the manifest disagrees with the torrent: ${how}`);
}

/** Returns a path for a message. */
export function show(path: readonly string[]): string {
  return JSON.stringify(path.join('/').slice(0, SHOWN_CHARACTERS));
}

export class FieldWriter {
  #bytes = new Uint8Array(256);
  #view = new DataView(this.#bytes.buffer);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  uint16(value: number): void {
    const at = this.#take(2);
    this.#view.setUint16(at, value);
  }

  uint32(value: number): void {
    const at = this.#take(4);
    this.#view.setUint32(at, value);
  }

  /** The reverse of `FieldReader.uint64Into`. */
  uint64From(words: Int32Array, index: number): void {
    const at = this.#take(8);
    this.#view.setInt32(at, words[2 * index + UPPER_WORD]);
    this.#view.setInt32(at + 4, words[2 * index + 1 - UPPER_WORD]);
  }

  /** A time outside the years 1685 to 2255 becomes the nearest one inside them. */
  time(us: number): void {
    const at = this.#take(8);
    const nearest = Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, Math.floor(us)));
    this.#view.setFloat64(at, nearest || 0);
  }

  count(value: number): void {
    for (let rest = value; ;) {
      const at = this.#take(1);
      const low = rest % 128;
      rest = (rest - low) / 128;
      this.#bytes[at] = rest > 0 ? low | 128 : low;
      if (rest <= 0) return;
    }
  }

  bytes(bytes: Uint8Array): void {
    const at = this.#take(bytes.length);
    this.#bytes.set(bytes, at);
  }

  text(text: string): void {
    const bytes = encoder.encode(text);
    this.count(bytes.length);
    this.bytes(bytes);
  }

  /** Call it once. */
  finish(): Uint8Array {
    const bytes = this.#bytes.slice(0, this.#length);
    free(this.#bytes);
    return bytes;
  }

  /** Makes room for further bytes. */
  reserve(length: number): void {
    if (this.#length + length <= this.#bytes.length) return;
    this.#bytes = grown(this.#bytes, this.#length + length);
    this.#view = new DataView(this.#bytes.buffer);
  }

  /** Makes room for a field, which may replace the buffer. @returns the position of the field */
  #take(length: number): number {
    this.reserve(length);
    this.#length += length;
    return this.#length - length;
  }
}

/** Every method throws `ManifestError` MALFORMED. */
export class FieldReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #end: number;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#end = bytes.length;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Bytes that were not read yet. */
  get left(): number {
    return this.#end - this.#at;
  }

  uint16(): number {
    return this.#view.getUint16(this.#take(2));
  }

  uint32(): number {
    return this.#view.getUint32(this.#take(4));
  }

  mode(): number {
    const mode = this.uint16();
    if (mode > MODE_BITS) throw malformed(`it has the mode ${mode.toString(8)}`);
    return mode;
  }

  /** Reads into an element of a `BigUint64Array`, without allocating a BigInt. @param words a view of that array */
  uint64Into(words: Int32Array, index: number): void {
    const at = this.#take(8);
    words[2 * index + UPPER_WORD] = this.#view.getInt32(at);
    words[2 * index + 1 - UPPER_WORD] = this.#view.getInt32(at + 4);
  }

  time(): number {
    const us = this.#view.getFloat64(this.#take(8));
    if (!Number.isSafeInteger(us) || Object.is(us, -0)) throw malformed('a time is out of range');
    return us;
  }

  count(): number {
    const first = this.#bytes[this.#take(1)];
    if (first < 128) return first;
    let value = first & 127;
    for (let i = 1, unit = 128; i < MAX_COUNT_BYTES; i++, unit *= 128) {
      const byte = this.#bytes[this.#take(1)];
      value += (byte & 127) * unit;
      if (byte >= 128) continue;
      if (byte > 0 && Number.isSafeInteger(value)) return value;
      break;
    }
    throw malformed('a number is too large, or not in its shortest form');
  }

  bytes(length: number): Uint8Array {
    const at = this.#take(length);
    return this.#bytes.subarray(at, at + length);
  }

  text(): string {
    const bytes = this.bytes(this.count());
    try {
      return decoder.decode(bytes);
    } catch {
      throw malformed('a name is not UTF-8');
    }
  }

  #take(length: number): number {
    const at = this.#at;
    if (at + length > this.#end) throw malformed('it ends too early');
    this.#at = at + length;
    return at;
  }
}
