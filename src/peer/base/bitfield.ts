import { CodedError } from '../../runtime/coded-error.ts';

export class BitfieldError extends CodedError<'INVALID_BITFIELD'> {
  override readonly name = 'BitfieldError';

  constructor(message: string, options?: ErrorOptions) {
    super('INVALID_BITFIELD', message, options);
  }
}

/** A set of pieces that can only be asked about. */
export type PieceSet = Pick<Bitfield, 'size' | 'has'>;

/** A set of pieces in wire format (BEP 3): the highest bit of the first byte is piece 0, and spare bits are zero. */
export class Bitfield {
  /** The number of pieces in the content. */
  readonly size: number;
  readonly #bytes: Uint8Array;
  #count = 0;

  constructor(size: number) {
    this.size = size;
    this.#bytes = new Uint8Array(bitfieldBytes(size));
  }

  /**
   * Copies a bitfield from a peer.
   * @throws {BitfieldError} if it is not valid for `size` pieces
   */
  static fromWire(bytes: Uint8Array, size: number): Bitfield {
    const field = new Bitfield(size);
    if (bytes.length !== field.#bytes.length) {
      throw new BitfieldError(`the bitfield has ${bytes.length} bytes; ${size} pieces need ${field.#bytes.length}`);
    }
    const spare = bytes.length * 8 - size;
    if (spare > 0 && (bytes[bytes.length - 1] & ((1 << spare) - 1)) !== 0) {
      throw new BitfieldError(`the bitfield sets pieces beyond the last of ${size}`);
    }
    field.#bytes.set(bytes);
    for (const byte of bytes) field.#count += ONES[byte];
    return field;
  }

  static full(size: number): Bitfield {
    const field = new Bitfield(size);
    field.addAll();
    return field;
  }

  /** Number of pieces in the set. */
  get count(): number {
    return this.#count;
  }

  get isFull(): boolean {
    return this.#count === this.size;
  }

  /** The set in wire format, as a view that reflects later changes. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  has(piece: number): boolean {
    return (this.#bytes[piece >>> 3] & (0x80 >>> (piece & 7))) !== 0;
  }

  /** @param piece below `size` @returns whether it is new */
  add(piece: number): boolean {
    if (this.has(piece)) return false;
    this.#bytes[piece >>> 3] |= 0x80 >>> (piece & 7);
    this.#count++;
    return true;
  }

  /** @returns whether it was in the set */
  remove(piece: number): boolean {
    if (!this.has(piece)) return false;
    this.#bytes[piece >>> 3] &= ~(0x80 >>> (piece & 7));
    this.#count--;
    return true;
  }

  clear(): void {
    this.#bytes.fill(0);
    this.#count = 0;
  }

  addAll(): void {
    this.#bytes.fill(0xff);
    const spare = this.#bytes.length * 8 - this.size;
    if (spare > 0) this.#bytes[this.#bytes.length - 1] = (0xff << spare) & 0xff;
    this.#count = this.size;
  }

  /** Yields the pieces in ascending order. */
  *[Symbol.iterator](): Generator<number, void> {
    for (let at = 0; at < this.#bytes.length; at++) {
      for (let byte = this.#bytes[at]; byte !== 0;) {
        const bit = Math.clz32(byte) - 24;
        yield at * 8 + bit;
        byte &= ~(0x80 >>> bit);
      }
    }
  }
}

/** Returns the length in bytes of a bitfield for `size` pieces. */
export function bitfieldBytes(size: number): number {
  return Math.ceil(size / 8);
}

const ONES = Uint8Array.from({ length: 256 }, (_, byte) => byte.toString(2).replaceAll('0', '').length);
