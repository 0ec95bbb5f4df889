import { freeBuffer } from '../../../runtime/free-buffer.ts';
import type { Gzipped } from './gzip-parts.ts';

const holders = new WeakMap<Gzipped, number>();

/**
 * Keeps a dump in memory until the result is called, once. The last such call frees it, because the garbage collector would let
 * several old dumps pile up.
 */
export function holdDump(dump: Gzipped): () => void {
  holders.set(dump, (holders.get(dump) ?? 0) + 1);
  return () => {
    const left = holders.get(dump)! - 1;
    holders.set(dump, left);
    if (left === 0) dump.chunks.forEach(freeBuffer);
  };
}

const PIECE_BYTES = 64 << 10;

/** Returns copies, because a socket or zlib may still read a piece after its download was cut off and the dump freed. */
export function* piecesOf({ chunks }: Gzipped): Generator<Uint8Array> {
  for (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += PIECE_BYTES) yield chunk.slice(at, at + PIECE_BYTES);
  }
}
