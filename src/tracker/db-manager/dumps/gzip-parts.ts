import { constants, crc32, deflateRawSync } from 'node:zlib';
import { freeBuffer } from '../../../runtime/free-buffer.ts';

/** A text in the gzip format (RFC 1952). */
export interface Gzipped {
  /** Each has a buffer of its own. */
  readonly chunks: readonly Uint8Array[];
  /** The length of the text before it was compressed. */
  readonly plainBytes: number;
}

/**
 * Compresses a text of one character for each byte, and holds only one of its parts at a time. Unlike a gzip stream, this works on the
 * calling thread, and so with its priority.
 */
export function gzipParts(parts: Iterable<string>): Gzipped {
  const blocks = new Blocks();
  blocks.add(HEADER);
  let checksum = 0;
  let plainBytes = 0;
  for (const part of parts) {
    const bytes = Buffer.from(part, 'latin1');
    checksum = crc32(bytes, checksum);
    plainBytes += bytes.length;
    // Flushed blocks can follow each other. Info-hashes are random, so a higher level gains little.
    const compressed = deflateRawSync(bytes, { level: 1, finishFlush: constants.Z_SYNC_FLUSH });
    blocks.add(compressed);
    freeBuffer(bytes);
    freeBuffer(compressed);
  }
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(checksum);
  trailer.writeUInt32LE(plainBytes % 2 ** 32, 4);
  blocks.add(Buffer.concat([deflateRawSync(''), trailer]));
  return { chunks: blocks.end(), plainBytes };
}

/** Deflate, without a name or a date, from an unknown system. */
const HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff);

/** The system takes blocks of this size back when they are freed. Smaller ones would stay in the heap of a thread that has ended. */
const BLOCK_BYTES = 256 << 10;

class Blocks {
  readonly #full: Uint8Array[] = [];
  #open = new Uint8Array(BLOCK_BYTES);
  #length = 0;

  add(bytes: Uint8Array): void {
    const fitting = bytes.subarray(0, BLOCK_BYTES - this.#length);
    this.#open.set(fitting, this.#length);
    this.#length += fitting.length;
    if (fitting.length === bytes.length) return;
    this.#full.push(this.#open);
    this.#open = new Uint8Array(BLOCK_BYTES);
    this.#length = 0;
    this.add(bytes.subarray(fitting.length));
  }

  end(): Uint8Array[] {
    return [...this.#full, this.#open.slice(0, this.#length)];
  }
}
