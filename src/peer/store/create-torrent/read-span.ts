// Reads a part of a file once, for both the hashes of its pieces and its chunks.

import { endOfZeros, nextChunk } from '../../base/manifest/chunker.ts';
import { type ChunkSizes, ZEROS } from '../../base/manifest/manifest.ts';
import type { PieceHasher } from './piece-hasher.ts';

/** A file of at most this many bytes takes one read. Few enough to stay in the processor's cache while they are hashed, cut, and hashed again. */
export const READ_BYTES = 512 * 1024;

export interface OpenSource {
  /** Of the whole file, in bytes. */
  readonly length: number;
  /** Fills `into`, or throws. */
  read(offset: number, into: Uint8Array): void;
  /** Returns the end of the hole at `offset`, which may be beyond the end of the file; `offset` if there is none. */
  readonly endOfHole?: ((offset: number) => number) | undefined;
}

export interface SpanUses {
  /** Gets exactly the bytes of the span. */
  readonly pieces?: Pick<PieceHasher, 'add' | 'addZeros'> | undefined;
  /**
   * Gets the chunks that begin in the span, as if one began at its start. The last may end after the span, and a run of zeros may
   * come in parts. Wherever one ends, `nextChunk` continues as it would in the whole file. Returns true if it needs no more.
   */
  readonly onChunk?: ((length: number, hash: bigint) => boolean) | undefined;
}

let scratch = new Uint8Array(0);

/** Reads the bytes from `from` up to, but not including, `to`. */
export function readSpan(file: OpenSource, from: number, to: number, sizes: ChunkSizes, uses: SpanUses): void {
  const { pieces, onChunk } = uses;
  const ahead = sizes.max + sizes.min;
  const capacity = ahead + Math.max(READ_BYTES, ahead);
  if (scratch.length !== capacity) scratch = new Uint8Array(capacity);
  const limit = onChunk ? Math.min(file.length, to + ahead) : to;
  // `scratch` has the file's bytes from `base` to `end`. The next chunk begins at `at`.
  let base = from;
  let end = from;
  for (let at = from; at < to;) {
    if (end < Math.min(limit, at + ahead)) {
      const data = Math.min(file.length, file.endOfHole?.(end) ?? end);
      if (data - end >= ahead && endOfZeros(scratch, at - base, end - base) === end - base) {
        if (end < to) pieces?.addZeros(Math.min(to, data) - end);
        // Keep enough of the zeros for the next chunk to be zeros too, because more may follow the hole.
        base = data === file.length ? data : data - sizes.min;
        end = data;
        scratch.fill(0, 0, end - base);
        if (onChunk?.(base - at, ZEROS)) return;
        at = base;
        continue;
      }
      if (end > at) scratch.copyWithin(0, at - base, end - base);
      base = at;
      const fresh = scratch.subarray(end - base, Math.min(capacity, limit - base));
      file.read(end, fresh);
      if (end < to) pieces?.add(end + fresh.length <= to ? fresh : fresh.subarray(0, to - end));
      end += fresh.length;
    }
    if (!onChunk) {
      at = end;
      continue;
    }
    const { length, hash } = nextChunk(scratch, at - base, end - base, sizes);
    const mayContinue = hash === ZEROS && at + length === end && end < file.length;
    const taken = mayContinue ? length - sizes.min : length;
    if (onChunk(taken, hash)) return;
    at += taken;
  }
}
