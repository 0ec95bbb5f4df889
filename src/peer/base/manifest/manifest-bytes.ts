// The fields of a manifest. Numbers of a fixed length are big-endian, and times are doubles. Counts are LEB128 in its shortest form.

import { ManifestError } from './manifest.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const MAX_COUNT_BYTES = 8;

export function malformed(what: string): ManifestError {
  return new ManifestError('MALFORMED', `the manifest is damaged: ${what}`);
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

  uint64(value: bigint): void {
    const at = this.#take(8);
    this.#view.setBigUint64(at, value);
  }

  /** A time outside the years 1685 to 2255 becomes the nearest one inside them. */
  time(us: number): void {
    const at = this.#take(8);
    const nearest = Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, Math.floor(us)));
    this.#view.setFloat64(at, nearest || 0);
  }

  count(value: number): void {
    for (let rest = value; ; ) {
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

  finish(): Uint8Array {
    return this.#bytes.slice(0, this.#length);
  }

  /** Makes room for a field, which may replace the buffer. @returns the position of the field */
  #take(length: number): number {
    const at = this.#length;
    this.#length += length;
    if (this.#length > this.#bytes.length) {
      const larger = new Uint8Array(2 * this.#length);
      larger.set(this.#bytes);
      this.#bytes = larger;
      this.#view = new DataView(larger.buffer);
    }
    return at;
  }
}

/** Every method throws `ManifestError` MALFORMED. */
export class FieldReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Bytes that were not read yet. */
  get left(): number {
    return this.#bytes.length - this.#at;
  }

  uint16(): number {
    return this.#view.getUint16(this.#take(2));
  }

  uint32(): number {
    return this.#view.getUint32(this.#take(4));
  }

  uint64(): bigint {
    return this.#view.getBigUint64(this.#take(8));
  }

  time(): number {
    const us = this.#view.getFloat64(this.#take(8));
    if (!Number.isSafeInteger(us) || Object.is(us, -0)) throw malformed('a time is out of range');
    return us;
  }

  count(): number {
    let value = 0;
    for (let i = 0, unit = 1; i < MAX_COUNT_BYTES; i++, unit *= 128) {
      const byte = this.#bytes[this.#take(1)];
      value += (byte & 127) * unit;
      if (byte >= 128) continue;
      if ((byte > 0 || i === 0) && Number.isSafeInteger(value)) return value;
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
    if (length > this.left) throw malformed('it ends too early');
    this.#at += length;
    return this.#at - length;
  }
}
