import { createCipheriv } from 'node:crypto';
import { type Chunk, nextChunk } from '../chunker.ts';
import { type ChunkSizes, chunkSizes } from '../manifest.ts';

/** Returns bytes that look random, and are the same for the same seed. */
export function noise(length: number, seed = 0): Buffer {
  const counter = Buffer.alloc(16);
  counter.writeUInt32BE(seed);
  return createCipheriv('aes-128-ctr', Buffer.alloc(16), counter).update(Buffer.alloc(length));
}

/** Returns ASCII text that does not repeat. */
export function prose(length: number, seed = 0): Buffer {
  const letters = Buffer.from('eeettaaooiinnsshrdlcumwfgyp    \n');
  return Buffer.from(noise(length, seed).map((byte) => letters[byte % letters.length]));
}

/** Returns the chunks of a file that is in memory, as a manifest has them. */
export function chunksOf(bytes: Uint8Array, sizes: ChunkSizes = chunkSizes()): Chunk[] {
  const chunks: Chunk[] = [];
  for (let at = 0; at < bytes.length; at += chunks.at(-1)!.length) {
    chunks.push(nextChunk(bytes, at, bytes.length, sizes));
  }
  return chunks;
}
