// What a hashing thread does for a new torrent.

import { fstatSync } from 'node:fs';
import type { FileColumns } from '../../../bittorrent/files/file-columns.ts';
import { FileTable } from '../../../bittorrent/files/file-table.ts';
import { loadNative } from '../../../net/platform.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { ChunkList } from '../../base/manifest/chunk-list.ts';
import { type ChunkColumns, chunkSizes } from '../../base/manifest/manifest.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import type { FilePath } from '../../disk/file-layer.ts';
import { type Source, SourceError } from '../../disk/tree/source.ts';
import { PieceHasher } from './piece-hasher.ts';
import { type OpenSource, READ_BYTES, readSpan } from './read-span.ts';

/** The unit of `Stats.blocks`. */
const BLOCK_BYTES = 512;

/** Where the files are, and how they are cut. */
export interface HashedFolder extends Pick<Source, 'folder' | 'follows' | 'copies'> {
  readonly columns: FileColumns;
  readonly pieceLength: number;
  readonly chunkScale: number;
}

/** Consecutive pieces. */
export interface Batch {
  /** The index of the file in which they begin. */
  readonly firstFile: number;
  /** The position of the first piece in the first file. */
  readonly start: number;
  /** Of the pieces together. */
  readonly bytes: number;
  /** For each of their files, 1 if it must be cut. */
  readonly needsChunks: Uint8Array;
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
  { firstFile, start, bytes, needsChunks, stops }: Batch,
  now: () => number,
): Promise<HashedBatch> {
  const pieces = new PieceHasher(hashedFolder.pieceLength, Math.ceil(bytes / hashedFolder.pieceLength));
  const table = new FileTable(hashedFolder.columns);
  const chunks = new ChunkList(needsChunks.length, needsChunks.length);
  const sizes = chunkSizes(hashedFolder.chunkScale);
  const files = new DiskFiles({ ...hashedFolder, readOnly: true, now });
  try {
    for (let index = 0, left = bytes, from = start; index < needsChunks.length; index++, from = 0) {
      const length = table.lengthOf(firstFile + index);
      const count = Math.min(left, length - from);
      left -= count;
      const isStored = table.isStored(firstFile + index);
      if (!isStored) pieces.addZeros(count);
      if (!isStored || count === 0) continue;
      let end = from;
      const onChunk = (chunkBytes: number, hash: bigint) => {
        chunks.add(index, chunkBytes, hash);
        end += chunkBytes;
        return stops?.has(end) ?? false;
      };
      const isSmall = count === length && length <= READ_BYTES;
      const path = table.pathOf(firstFile + index);
      const file = isSmall ? smallFile(files, path, length) : await open(files, path, length);
      const uses = { pieces: stops ? undefined : pieces, onChunk: needsChunks[index] ? onChunk : undefined };
      readSpan(file, from, from + count, sizes, uses);
    }
  } finally {
    files.close();
  }
  return { hashes: pieces.finish(), chunks: chunks.finish() };
}

/** Returns a file that `readSpan` reads in one go. */
function smallFile(files: DiskFiles, path: FilePath, length: number): OpenSource {
  const read = (_: number, into: Uint8Array) => {
    if (!files.readOnce(path, into, ({ bytes }) => bytes === length)) throw resized(path);
  };
  return { length, read };
}

async function open(files: DiskFiles, path: FilePath, length: number): Promise<OpenSource> {
  if (files.open(path)?.bytes !== length) throw resized(path);
  const file: OpenSource = { length, read: (offset, into) => files.read(path, offset, into) };
  const fd = files.descriptor(path);
  // Loading the native calls takes time, so only a file that takes less space than its length is searched for holes.
  if (fstatSync(fd).blocks * BLOCK_BYTES >= length) return file;
  const calls = await loadNative(() => import('../../disk/linux-file-calls.ts'));
  return { ...file, endOfHole: calls && ((offset) => calls.endOfHole(fd, offset)) };
}

function resized(path: FilePath): SourceError {
  return new SourceError('CHANGED', `${path.join('/')} was resized or deleted`);
}

export type HashingCalls = ReturnType<typeof hashingCalls>;
