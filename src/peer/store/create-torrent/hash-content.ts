// Computes the piece hashes and the chunks of a content on several threads, in batches of pieces.
//
// A batch that starts inside a file cannot know where the chunk before it ends, so it cuts as if one ended at its
// start. After a few chunks, its cuts meet the true ones. The batches are joined in order, and only the seam up to that
// point is cut again. So the chunks of a file do not depend on its position in the torrent, or on the number of
// threads.

import { fileAt } from '../../../bittorrent/content-layout.ts';
import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { PIECE_HASH_BYTES } from '../../../bittorrent/metainfo.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { ChunkList } from '../../base/manifest/chunk-list.ts';
import type { ChunkColumns } from '../../base/manifest/manifest.ts';
import { SourceError } from '../../disk/tree/source.ts';
import { type Lease, lease, OWN_THREAD, poolOf } from '../pool/thread-pool.ts';
import type { Batch, HashedFolder, HashingCalls } from './hashing-calls.ts';
import type { TorrentPlan } from './torrent-plan.ts';

/** Bytes that a thread hashes per request. */
const BATCH_BYTES = 16 * 1024 * 1024;

export interface HashingOptions {
  /** Called with the bytes hashed so far and the total. */
  readonly onProgress?: (done: number, total: number) => void;
  readonly signal?: AbortSignal | undefined;
}

type Thread = Lease<HashingCalls>;

/**
 * Fills in the piece hashes that `plan` lacks.
 * @returns the chunks of all files
 * @throws {SourceError} ABORTED {@link StoreError}
 */
export async function hashContent(
  scope: Scope,
  plan: TorrentPlan,
  hashedFolder: HashedFolder,
  { onProgress, signal }: HashingOptions,
): Promise<ChunkColumns> {
  const { layout, known, hashes } = plan;
  const { pieceCount, pieceLength, size } = layout;
  const knownCount = known.reduce((sum, each) => sum + each, 0);
  const perBatch = Math.max(1, Math.floor(BATCH_BYTES / pieceLength));
  const needsChunks = filesToCut(plan);
  const joined = new JoinedChunks(plan, hashedFolder);
  let next = known.indexOf(0);
  let done = knownCount * pieceLength;
  /** Settles when all batches that have begun are joined. */
  let allJoined: Promise<unknown> = Promise.resolve();
  const hashBatch = async (thread: Thread, first: number, end: number, before: Promise<unknown>) => {
    const batch = batchOf(layout.files, needsChunks, first * pieceLength, Math.min(size, end * pieceLength));
    const hashed = await thread.call('hash', hashedFolder, batch);
    hashes.set(hashed.hashes, first * PIECE_HASH_BYTES);
    await before;
    await joined.add(thread, batch, hashed.chunks);
    done = Math.min(size, done + (end - first) * pieceLength);
    onProgress?.(done, size);
  };
  const work = async (thread: Thread) => {
    while (next < pieceCount) {
      if (signal?.aborted || scope.isClosed) throw new SourceError('ABORTED', 'hashing was cancelled');
      const first = next;
      let end = first + 1;
      while (end < first + perBatch && known[end] === 0) end++;
      for (next = end; known[next] === 1;) next++;
      allJoined = hashBatch(thread, first, end, allJoined);
      await allJoined;
    }
  };
  const batches = Math.ceil((pieceCount - knownCount) / perBatch);
  const threadCount = Math.min(poolOf(scope).mostThreads, Math.ceil(batches / 2));
  const threads = Array.from({ length: threadCount }, () => lease<HashingCalls>(scope, 'torrents', OWN_THREAD));
  // Each thread has two batches, so that it hashes one while the other waits to be joined.
  const working = threads.flatMap((thread) => [work(thread), work(thread)]);
  try {
    await Promise.all(working);
  } finally {
    // One thread has failed, so stop the others.
    next = pieceCount;
    await Promise.allSettled(working);
    for (const { release } of threads) release();
  }
  return joined.finish();
}

/** Returns 1 for each file whose chunks are not known. */
function filesToCut({ layout: { files }, unchanged }: TorrentPlan): Uint8Array {
  const needsChunks = new Uint8Array(files.length);
  for (let index = 0; index < files.length; index++) needsChunks[index] = Number(files.isStored(index));
  for (const { to, count } of unchanged) needsChunks.fill(0, to, to + count);
  return needsChunks;
}

/** @param from a position in the torrent */
function batchOf(files: FileTable, needsChunks: Uint8Array, from: number, to: number): Batch {
  const firstFile = fileAt(files, from);
  const start = from - files.offsetOf(firstFile);
  return { firstFile, start, bytes: to - from, needsChunks: needsChunks.slice(firstFile, fileAt(files, to - 1) + 1) };
}

/** The chunks of all files, from the batches and from memory. */
class JoinedChunks {
  readonly #plan: TorrentPlan;
  readonly #hashedFolder: HashedFolder;
  readonly #list: ChunkList;
  /** The number of runs of unchanged files that are in the list. */
  #runCount = 0;
  /** The last file that has chunks from a batch. */
  #file = -1;
  /** Where its last chunk from a batch ends. */
  #end = 0;

  constructor(plan: TorrentPlan, hashedFolder: HashedFolder) {
    this.#plan = plan;
    this.#hashedFolder = hashedFolder;
    this.#list = new ChunkList(plan.layout.files.length, plan.earlier?.chunks.lengths.length);
  }

  /** Takes the batches in order. */
  async add(thread: Thread, batch: Batch, chunks: ChunkColumns): Promise<void> {
    for (let index = 0; index < batch.needsChunks.length; index++) {
      if (!batch.needsChunks[index]) continue;
      this.#moveTo(batch.firstFile + index);
      if (index === 0 && batch.start > 0) await this.#continue(thread, batch, chunks);
      else this.#take(chunks, index);
    }
  }

  finish(): ChunkColumns {
    this.#moveTo(this.#plan.layout.files.length - 1);
    return this.#list.finish();
  }

  /** Joins the first file of a batch to its earlier chunks. */
  async #continue(thread: Thread, { firstFile, start, bytes }: Batch, chunks: ChunkColumns): Promise<void> {
    const starts: number[] = [];
    for (let chunk = 0, at = start; chunk < chunks.first[1]; at += chunks.lengths[chunk++]) starts.push(at);
    const to = Math.min(this.#plan.layout.files.lengthOf(firstFile), start + bytes);
    if (this.#end < to && !starts.includes(this.#end)) {
      const file = { firstFile, needsChunks: Uint8Array.of(1) };
      const seam = { ...file, start: this.#end, bytes: to - this.#end, stops: new Set(starts) };
      this.#take((await thread.call('hash', this.#hashedFolder, seam)).chunks, 0);
    }
    const skipped = starts.indexOf(this.#end);
    if (skipped >= 0) this.#take(chunks, 0, skipped);
  }

  #take({ first, lengths, hashes }: ChunkColumns, index: number, skipped = 0): void {
    for (let chunk = first[index] + skipped; chunk < first[index + 1]; chunk++) {
      this.#list.add(this.#file, lengths[chunk], hashes[chunk]);
      this.#end += lengths[chunk];
    }
  }

  /** Adds the remembered chunks of the unchanged files up to this one. */
  #moveTo(file: number): void {
    const { unchanged, earlier } = this.#plan;
    while (this.#runCount < unchanged.length && unchanged[this.#runCount].to <= file) {
      this.#list.copy(earlier!.chunks, unchanged[this.#runCount++]);
    }
    if (file !== this.#file) this.#end = 0;
    this.#file = file;
  }
}
