import { familyOf } from '../../net/address.ts';
import { endpointHost, writeEndpoint } from '../../net/linux/socket-address.ts';
import { ENDPOINT_ADDRESS, ENDPOINT_BYTES } from '../../net/udp/datagram-slots.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import type { Incarnation } from '../consensus/identity.ts';

/**
 * Reads and writes the fields of small binary messages, in network byte order. Every length is checked before anything
 * is read or allocated. A message with bytes left at its end is as malformed as one that is too short.
 */

/** The bytes do not follow the sender's format. */
export class MalformedError extends CodedError<'MALFORMED'> {
  override readonly name = 'MalformedError';

  constructor(message: string, options?: ErrorOptions) {
    super('MALFORMED', message, options);
  }
}

export class WireReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get rest(): number {
    return this.#bytes.length - this.#at;
  }

  /** Returns a view of the next bytes, not a copy. */
  bytes(count: number): Uint8Array {
    const start = this.#pass(count);
    return this.#bytes.subarray(start, start + count);
  }

  u8(): number {
    return this.#bytes[this.#pass(1)];
  }

  u16(): number {
    return this.#view.getUint16(this.#pass(2));
  }

  u32(): number {
    return this.#view.getUint32(this.#pass(4));
  }

  /** An integer from 0 to 2^53 - 1. */
  integer(): number {
    const value = this.u32() * 2 ** 32 + this.u32();
    if (!Number.isSafeInteger(value)) throw new MalformedError('integer is greater than 2^53 - 1');
    return value;
  }

  /** UTF-8 text after its length in one byte. */
  text(maxBytes: number): string {
    const length = this.u8();
    if (length > maxBytes) throw new MalformedError(`text has ${length} bytes, at most ${maxBytes} are allowed`);
    try {
      return UTF8.decode(this.bytes(length));
    } catch {
      throw new MalformedError('text is not UTF-8');
    }
  }

  /** A UUID in its usual form, in lower case. */
  uuid(): string {
    const hex = Buffer.from(this.bytes(UUID_BYTES)).toString('hex');
    return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
  }

  /** A UUID, or null if all its bytes are zero. */
  uuidOrNone(): string | null {
    const uuid = this.uuid();
    return uuid === NIL_UUID ? null : uuid;
  }

  incarnation(): Incarnation {
    return { member: this.uuid(), boot: this.integer(), nonce: this.integer() };
  }

  /** An IP address in its usual text form. */
  host(): string {
    const family = this.u8();
    if (family !== 4 && family !== 6) throw new MalformedError(`unknown address family ${family}`);
    const endpoint = new Uint8Array(ENDPOINT_BYTES);
    endpoint.set(this.bytes(ADDRESS_BYTES[family]), ENDPOINT_ADDRESS[family]);
    return endpointHost(endpoint, 0, family);
  }

  end(): void {
    if (this.rest > 0) throw new MalformedError(`${this.rest} bytes after the end of the message`);
  }

  /** Skips the next bytes. @returns where they begin */
  #pass(count: number): number {
    if (count > this.rest) throw new MalformedError(`message is truncated: ${count} bytes expected, ${this.rest} left`);
    this.#at += count;
    return this.#at - count;
  }
}

/** Writes into a buffer of fixed size. Writing more than fits is the caller's mistake and throws a RangeError. */
export class WireWriter {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(maxBytes: number) {
    this.#bytes = Buffer.alloc(maxBytes);
  }

  /** The bytes written so far. */
  get written(): Uint8Array {
    return this.#bytes.subarray(0, this.#at);
  }

  bytes(bytes: Uint8Array): this {
    this.#bytes.set(bytes, this.#at);
    this.#at += bytes.length;
    return this;
  }

  u8(value: number): this {
    this.#at = this.#bytes.writeUInt8(value, this.#at);
    return this;
  }

  u16(value: number): this {
    this.#at = this.#bytes.writeUInt16BE(value, this.#at);
    return this;
  }

  u32(value: number): this {
    this.#at = this.#bytes.writeUInt32BE(value, this.#at);
    return this;
  }

  integer(value: number): this {
    if (!Number.isSafeInteger(value) || value < 0)
      throw new RangeError(`${value} is not an integer from 0 to 2^53 - 1`);
    return this.u32(Math.floor(value / 2 ** 32)).u32(value % 2 ** 32);
  }

  text(value: string, maxBytes: number): this {
    const bytes = Buffer.from(value);
    if (bytes.length > maxBytes) throw new RangeError(`"${value}" is longer than ${maxBytes} bytes`);
    return this.u8(bytes.length).bytes(bytes);
  }

  uuid(value: string): this {
    if (!UUID.test(value)) throw new RangeError(`${value} is not a UUID`);
    return this.bytes(Buffer.from(value.replaceAll('-', ''), 'hex'));
  }

  uuidOrNone(value: string | null): this {
    return this.uuid(value ?? NIL_UUID);
  }

  incarnation({ member, boot, nonce }: Incarnation): this {
    return this.uuid(member).integer(boot).integer(nonce);
  }

  host(value: string): this {
    const family = familyOf(value);
    if (family === undefined) throw new RangeError(`${value} is not an IP address`);
    const endpoint = new Uint8Array(ENDPOINT_BYTES);
    writeEndpoint(endpoint, 0, family, value, 0);
    const from = ENDPOINT_ADDRESS[family];
    return this.u8(family).bytes(endpoint.subarray(from, from + ADDRESS_BYTES[family]));
  }
}

const UTF8 = new TextDecoder('utf-8', { fatal: true });
const ADDRESS_BYTES = { 4: 4, 6: 16 } as const;
const UUID_BYTES = 16;
const UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;
const NIL_UUID = '00000000-0000-0000-0000-000000000000';
