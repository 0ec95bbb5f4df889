// What a hashing thread does for a new torrent. Each call brings the few files that it needs, so a thread never holds
// the whole list.

import { fstatSync } from 'node:fs';
import { loadNative } from '../../../net/platform.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { ChunkList } from '../../base/manifest/chunk-list.ts';
import { type ChunkColumns, chunkSizes } from '../../base/manifest/manifest.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { type Source, SourceError } from '../../disk/tree/source.ts';
import { PieceHasher } from './piece-hasher.ts';
import { type OpenSource, READ_BYTES, readSpan } from './read-span.ts';

/** The unit of `Stats.blocks`. */
const BLOCK_BYTES = 512;

/** Where the files are, and how they are cut. */
export interface HashedFolder extends Pick<Source, 'folder' | 'follows' | 'copies'> {
  readonly pieceLength: number;
  readonly chunkScale: number;
}

/** Consecutive pieces and their files. The lists are by file, because objects take longer to send to a thread. */
export interface Batch {
  /** The position of the first piece in the first file. */
  readonly start: number;
  /** Of the pieces together. */
  readonly bytes: number;
  /** Relative to the folder, joined with `/`; empty for a pad file. */
  readonly paths: readonly string[];
  /** Of the whole files. */
  readonly lengths: readonly number[];
  readonly needsChunks: readonly boolean[];
  /** Makes it a part of one file that is only cut, up to the first of these positions at which a chunk ends. */
  readonly stops?: ReadonlySet<number>;
}

export interface HashedBatch {
  readonly hashes: Uint8Array;
  /** By the index in the batch. The first file is cut as if a chunk began at `start` (`SpanUses.onChunk`). */
  readonly chunks: ChunkColumns;
}

export function hashingCalls({ clock }: Scope) {
  return { hash: (folder: HashedFolder, batch: Batch) => hashBatch(folder, batch, clock.now) };
}

/** @throws {FileError}; CHANGED if a file has another length */
async function hashBatch(
  hashedFolder: HashedFolder,
  { start, bytes, paths, lengths, needsChunks, stops }: Batch,
  now: () => number,
): Promise<HashedBatch> {
  const pieces = new PieceHasher(hashedFolder.pieceLength, Math.ceil(bytes / hashedFolder.pieceLength));
  const chunks = new ChunkList(paths.length);
  const sizes = chunkSizes(hashedFolder.chunkScale);
  const files = new DiskFiles({ ...hashedFolder, readOnly: true, now });
  try {
    for (let index = 0, left = bytes, from = start; index < paths.length; index++, from = 0) {
      const length = lengths[index];
      const count = Math.min(left, length - from);
      left -= count;
      if (paths[index] === '') pieces.addZeros(count);
      if (paths[index] === '' || count === 0) continue;
      let end = from;
      const onChunk = (chunkBytes: number, hash: bigint) => {
        chunks.add(index, chunkBytes, hash);
        end += chunkBytes;
        return stops?.has(end) ?? false;
      };
      const isSmall = count === length && length <= READ_BYTES;
      const file = isSmall ? smallFile(files, paths[index], length) : await open(files, paths[index], length);
      const uses = { pieces: stops ? undefined : pieces, onChunk: needsChunks[index] ? onChunk : undefined };
      readSpan(file, from, from + count, sizes, uses);
    }
  } finally {
    files.close();
  }
  return { hashes: pieces.finish(), chunks: chunks.finish() };
}

/** Returns a file that `readSpan` reads in one go. */
function smallFile(files: DiskFiles, joined: string, length: number): OpenSource {
  const read = (_: number, into: Uint8Array) => {
    if (!files.readOnce(joined.split('/'), into, ({ bytes }) => bytes === length)) throw resized(joined);
  };
  return { length, read };
}

async function open(files: DiskFiles, joined: string, length: number): Promise<OpenSource> {
  const path = joined.split('/');
  if (files.open(path)?.bytes !== length) throw resized(joined);
  const file: OpenSource = { length, read: (offset, into) => files.read(path, offset, into) };
  const fd = files.descriptor(path);
  // Loading the native calls takes time, so only a file that takes less space than its length is searched for holes.
  if (fstatSync(fd).blocks * BLOCK_BYTES >= length) return file;
  const calls = await loadNative(() => import('../../disk/linux-file-calls.ts'));
  return { ...file, endOfHole: calls && ((offset) => calls.endOfHole(fd, offset)) };
}

function resized(path: string): SourceError {
  return new SourceError('CHANGED', `${path} was resized or deleted`);
}
