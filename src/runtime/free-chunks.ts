import type { Readable, Writable } from 'node:stream';
import { isMarkedAsUntransferable } from 'node:worker_threads';

/**
 * Frees the chunks of the stream that is piped into `destination`, once they are written. The garbage collector would let tens of
 * megabytes of them pile up (see free-buffer.ts).
 *
 * The source must not use a buffer again after the chunk that ends it, which holds for files and zlib. The destination must not
 * keep a chunk that it has written, so it cannot be a stream that passes its chunks on. Give zlib a `chunkSize` of at least
 * `Buffer.poolSize`, because smaller chunks share a pool.
 */
export function freeingChunks<Destination extends Writable>(destination: Destination): Destination {
  const spent: ArrayBuffer[] = [];
  const note = ({ buffer, byteOffset, byteLength }: Uint8Array) => {
    if (destination.writableLength === 0) for (const each of spent.splice(0)) each.transfer(0);
    // Node marks the pool that small buffers share.
    const isOwn = buffer instanceof ArrayBuffer && !isMarkedAsUntransferable(buffer);
    if (isOwn && byteOffset + byteLength === buffer.byteLength) spent.push(buffer);
  };
  // The listener must run before the one that writes the chunk.
  return destination.once('pipe', (source: Readable) => source.prependListener('data', note));
}
