import { constants, crc32, deflateRawSync } from 'node:zlib';

/** A text in the gzip format (RFC 1952). */
export interface Gzipped {
  /** In shared memory, so that passing them to another thread copies nothing. */
  readonly chunks: readonly Uint8Array[];
  /** The length of the text before it was compressed. */
  readonly plainBytes: number;
}

/**
 * Compresses a text of one character for each byte, and holds only one of its parts at a time. Unlike a gzip stream, this works on the
 * calling thread, and so with its priority.
 */
export function gzipParts(parts: Iterable<string>): Gzipped {
  const chunks = [shared(HEADER)];
  let checksum = 0;
  let plainBytes = 0;
  for (const part of parts) {
    const bytes = Buffer.from(part, 'latin1');
    checksum = crc32(bytes, checksum);
    plainBytes += bytes.length;
    // Flushed blocks can follow each other. Info-hashes are random, so a higher level gains little.
    chunks.push(shared(deflateRawSync(bytes, { level: 1, finishFlush: constants.Z_SYNC_FLUSH })));
  }
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(checksum);
  trailer.writeUInt32LE(plainBytes % 2 ** 32, 4);
  chunks.push(shared(Buffer.concat([deflateRawSync(''), trailer])));
  return { chunks, plainBytes };
}

/** Deflate, without a name or a date, from an unknown system. */
const HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff);

function shared(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(new SharedArrayBuffer(bytes.length));
  copy.set(bytes);
  return copy;
}
