import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { ContentLayout } from '../../bittorrent/content-layout.ts';
import { MAX_METAINFO_BYTES, PIECE_HASH_BYTES, type Sent } from '../../bittorrent/metainfo.ts';
import { encodeInfo, encodeMetainfo, planContent } from '../../bittorrent/metainfo-create.ts';
import type { ThreadCalls } from '../../runtime/thread-calls.ts';
import { LOCAL_PATHS } from '../store/local-paths.ts';
import type { SealedStates } from '../store/ownership/sealed-files.ts';
import type { HashMemory } from './hash-memory.ts';
import type { PieceHashing } from './hashing-thread.ts';
import {
  type FoundFile,
  findSource,
  isStillAsFound,
  listTooLong,
  type ScanOptions,
  type Source,
  SourceError,
} from './source-files.ts';
import { withHashingThread } from './spare-threads.ts';

/** Bytes that a thread hashes per request. */
const BATCH_BYTES = 16 * 1024 * 1024;
/** More threads would only wait for the disk, or slow down the user's other programs. */
export const MAX_HASHING_THREADS = 4;

export interface MakeTorrentOptions extends ScanOptions {
  /** Bytes. Default: depends on the total size. */
  readonly pieceLength?: number;
  /** Starts each file at a new piece, by means of pad files (BEP 47). */
  readonly padFiles?: boolean;
  readonly isPrivate?: boolean;
  /** Makes it a content that is sent to chosen machines. Receives the info dictionary as it would be without that. */
  readonly sent?: ((info: Uint8Array) => Sent) | undefined;
  /** Tiers of URLs (BEP 12). */
  readonly trackers?: readonly (readonly string[])[];
  readonly comment?: string;
  readonly createdBy?: string;
  /** Seconds since 1970. */
  readonly creationDate?: number;
  /** Called with the bytes hashed so far and the total. */
  readonly onProgress?: (done: number, total: number) => void;
  readonly signal?: AbortSignal;
  /** Saves hashing the files again that have not changed since the last torrent of this path. */
  readonly memory?: HashMemory | undefined;
}

export interface MadeTorrent extends Pick<Source, 'leftOut' | 'follows'> {
  /** A torrent file. */
  readonly metainfo: Uint8Array;
  /** The folder that contains the file or folder; the `folder` for `DownloadManager.add`. */
  readonly folder: string;
  /** The states of its files before they were hashed. */
  readonly states: SealedStates;
  /** See `Source`. */
  readonly skipped: readonly string[];
}

/**
 * Creates a torrent from a file or folder, and hashes it on several threads.
 * @throws {SourceError} {@link TorrentPathError} {@link ContentLayoutError} {@link StoreError} if the torrent cannot be created
 *   or a file cannot be read; CHANGED if a file was resized, added or deleted meanwhile
 */
export async function makeTorrent(path: string, options: MakeTorrentOptions = {}): Promise<MadeTorrent> {
  const { pieceLength, padFiles = false, isPrivate = false, memory } = options;
  const source = await findSource(path, options);
  const plan = { paths: LOCAL_PATHS, padFiles, ...(pieceLength === undefined ? {} : { pieceLength }) };
  const layout = planContent(source.name, source.files, plan);
  const hashes = new Uint8Array(layout.pieceCount * PIECE_HASH_BYTES);
  const encode = () => {
    const sent = options.sent?.(encodeInfo(layout, hashes));
    return encodeMetainfo(encodeInfo(layout, hashes, { isPrivate, sent }), options);
  };
  // The hashes do not change the length, so it is known before the long work.
  if (encode().length > MAX_METAINFO_BYTES) throw listTooLong(path);

  const whole = join(source.folder, source.name);
  const hashed = { layout, hashes, states: statesOf(layout, source.files, ({ isSettled }) => isSettled) };
  const known = (await memory?.recall(whole, hashed)) ?? new Uint8Array(layout.pieceCount);
  if (known.includes(0)) {
    await hashPieces(layout, source.folder, { hashes, known }, options);
    if (!(await isStillAsFound(source, options))) {
      throw new SourceError(
        'CHANGED',
        `${path} was changed while it was being hashed; try again when no program is writing to it`,
      );
    }
    await memory?.remember(whole, hashed);
  }
  const { folder, skipped, leftOut, follows } = source;
  return { metainfo: encode(), folder, states: statesOf(layout, source.files), skipped, leftOut, follows };
}

/** Returns the states by index in the torrent, which may also have pad files. */
function statesOf(layout: ContentLayout, files: readonly FoundFile[], counts = (_: FoundFile) => true): SealedStates {
  const found = files.values();
  return layout.files.map(({ kind }) => {
    const file = kind === 'file' ? found.next().value : undefined;
    return file && counts(file) ? file.state : undefined;
  });
}

/** Fills in the hashes of the pieces for which `known` has 0. */
async function hashPieces(
  layout: ContentLayout,
  folder: string,
  { hashes, known }: { readonly hashes: Uint8Array; readonly known: Uint8Array },
  { onProgress, signal }: MakeTorrentOptions,
): Promise<void> {
  const { pieceCount, pieceLength, size } = layout;
  const knownCount = known.reduce((sum, each) => sum + each, 0);
  // At least two, because hashing two takes little longer than one.
  const batch = Math.max(2, Math.floor(BATCH_BYTES / pieceLength));
  let next = known.indexOf(0);
  let done = knownCount * pieceLength;
  const work = async (thread: ThreadCalls<PieceHashing>) => {
    for (let isNew = true; next < pieceCount; isNew = false) {
      if (signal?.aborted) throw new SourceError('ABORTED', 'hashing was cancelled');
      const first = next;
      let end = first + 1;
      while (end < first + batch && known[end] === 0) end++;
      for (next = end; known[next] === 1; ) next++;
      hashes.set(
        await thread.call('hash', first, end, isNew ? { layout, folder } : undefined),
        first * PIECE_HASH_BYTES,
      );
      done = Math.min(size, done + (end - first) * pieceLength);
      onProgress?.(done, size);
    }
  };
  const count = Math.min(MAX_HASHING_THREADS, availableParallelism(), Math.ceil((pieceCount - knownCount) / batch));
  const working = Array.from({ length: count }, () => withHashingThread(work));
  try {
    await Promise.all(working);
  } finally {
    // One thread has failed, so stop the others.
    next = pieceCount;
    await Promise.allSettled(working);
  }
}
