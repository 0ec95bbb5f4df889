import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { pipeline, type Readable, Transform } from 'node:stream';
import { pipeline as run } from 'node:stream/promises';
import { constants, createZstdCompress, createZstdDecompress } from 'node:zlib';
import { freeingChunks } from '../free-chunks.ts';
import { PRIVATE_FILE } from './private-files.ts';

// Packed data is compressed (zstd) and followed by the SHA-256 of all bytes before. So a reader notices any damage, and a missing end.

/** Large enough to keep the overhead of streams small, and small enough that packing needs little memory. */
const CHUNK_BYTES = 256 << 10;
/** Options for the streams of files that are packed. */
export const LARGE_READS = { highWaterMark: CHUNK_BYTES };
const HASH_BYTES = 32;
/** Higher levels hardly make tables smaller, and the machine has clients to answer. */
const COMPRESSION_LEVEL = 1;

/**
 * Packs the stream of a file, and frees its chunks. Destroying the result also destroys the source.
 * @param head bytes to put in front, uncompressed
 */
export function packed(source: Readable, head?: Uint8Array): Readable {
  const hash = createHash('sha256');
  const hashing = new Transform({
    transform(chunk, _, done) {
      hash.update(chunk);
      done(null, chunk);
    },
    flush(done) {
      done(null, hash.digest());
    },
  });
  if (head !== undefined) {
    hash.update(head);
    hashing.push(head);
  }
  const compress = createZstdCompress({
    chunkSize: CHUNK_BYTES,
    params: { [constants.ZSTD_c_compressionLevel]: COMPRESSION_LEVEL },
  });
  // An error reaches the reader of the result.
  pipeline(source, freeingChunks(compress), hashing, () => {});
  return hashing;
}

/**
 * Returns false if a packed file is damaged or incomplete.
 * @param bytes its length
 */
export async function isIntact(path: string, bytes: number): Promise<boolean> {
  const end = bytes - HASH_BYTES;
  if (end <= 0) return false;
  const hash = createHash('sha256');
  await run(createReadStream(path, { ...LARGE_READS, end: end - 1 }), freeingChunks(hash));
  const expected = Buffer.concat(await createReadStream(path, { start: end }).toArray());
  return hash.digest().equals(expected);
}

/**
 * Unpacks an intact file into a new one, and syncs it.
 * @param bytes length of the packed file
 * @param headBytes length of its `head`
 */
export async function unpackFile(path: string, bytes: number, to: string, headBytes = 0): Promise<void> {
  await run(
    createReadStream(path, { ...LARGE_READS, start: headBytes, end: bytes - HASH_BYTES - 1 }),
    freeingChunks(createZstdDecompress({ chunkSize: CHUNK_BYTES })),
    freeingChunks(createWriteStream(to, { flush: true, mode: PRIVATE_FILE })),
  );
}
