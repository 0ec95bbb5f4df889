// A manifest has everything about a shared content that its torrent cannot say: modes, times, folders, links, and an
// index of chunks. README.md describes the format. Chunks are hints: only the piece hashes of the torrent decide what
// the bytes are.

import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { SHORT_LIST_LIMITS } from '../../../bittorrent/list-limits.ts';
import type { TorrentInfo } from '../../../bittorrent/metainfo.ts';
import { CodedError } from '../../../runtime/coded-error.ts';

export const MANIFEST_MAGIC = 0x53574d46; // "SWMF"
export const MANIFEST_VERSION = 1;
/** These two hold for a short list of files; see `manifestLimits`. */
export const MAX_MANIFEST_BYTES = 48 * 1024 * 1024;
export const MAX_CHUNKS = 1 << 20;
/** The most that a file with one chunk takes. */
const FILE_BYTES = 32;
/** Folders and links together. */
export const MAX_TREE_ENTRIES = 200_000;
/**
 * Their whole paths and their targets together. A manifest lists each name once, so its own size does not bound this.
 */
export const MAX_TREE_BYTES = 32 * 1024 * 1024;
/** The sizes of chunks are doubled at most this many times. */
export const MAX_CHUNK_SCALE = 8;
export const MAX_LINK_TARGET_BYTES = 4095;
/** The only bits that a mode may have: no setuid, setgid or sticky bit. */
export const MODE_BITS = 0o777;
/** Stands for the hash of a run of zeros. No other chunk has this hash. */
export const ZEROS = 0n;

/** The parts of a torrent that a manifest refers to. */
export type ManifestInfo = Pick<TorrentInfo, 'infoHash' | 'isFolder' | 'files'>;

export interface Attributes {
  /** Within `MODE_BITS`. */
  readonly mode: number;
  /** When it was last modified, in whole microseconds since 1970. */
  readonly mtimeUs: number;
}

export interface ManifestFolder extends Attributes {
  /** Names inside the content's folder. Empty for that folder itself. */
  readonly path: readonly string[];
}

export interface ManifestLink {
  /** Names inside the content's folder. */
  readonly path: readonly string[];
  /** Relative, with `/` between its names. It stays inside the content's folder (`staysInside`). */
  readonly target: string;
  readonly mtimeUs: number;
}

/** The chunks of all files, in the order of the torrent. The chunks of a file cover all of it, or it has none. */
export interface ChunkColumns {
  /** The file at `index` has the chunks from `first[index]` up to, but not including, `first[index + 1]`. */
  readonly first: Uint32Array;
  /** In bytes, at least 1. Only a run of zeros may be longer than the `max` of `chunkSizes`. */
  readonly lengths: Float64Array;
  /** From `hashChunk`, or `ZEROS`. */
  readonly hashes: BigUint64Array;
}

export interface ManifestChunks extends ChunkColumns {
  /** Positions in the torrent, ascending. Subtract the `offset` of the file for the position in it. */
  readonly offsets: Float64Array;
}

/** A parsed manifest. It agrees with its torrent, but is no more trustworthy than its sender. */
export interface Manifest {
  /** The canonical bytes. `manifestHash` identifies them. */
  readonly bytes: Uint8Array;
  readonly info: ManifestInfo;
  /** By file index; 0 for pad files. The owner's bit for executing agrees with the torrent. */
  readonly modes: Uint16Array;
  /** By file index, in whole microseconds since 1970; 0 for pad files. */
  readonly mtimesUs: Float64Array;
  /**
   * All folders, each before those inside it; none for a single file. Names are valid on POSIX systems. The receiver
   * must check them against the rules of its own disk.
   */
  readonly folders: readonly ManifestFolder[];
  /** Each is in one of `folders`, and no file or folder has its path. */
  readonly links: readonly ManifestLink[];
  /** The argument for `chunkSizes`. */
  readonly chunkScale: number;
  readonly chunks: ManifestChunks;
}

/** Lengths of chunks in bytes. */
export interface ChunkSizes {
  /**
   * In a manifest, the shortest run of zeros. Other chunks have at least half of `mean`, unless zeros or the file's end
   * follow.
   */
  readonly min: number;
  readonly mean: number;
  readonly max: number;
}

export type ManifestErrorCode = 'MALFORMED' | 'UNSUPPORTED_VERSION' | 'TOO_LARGE' | 'OTHER_TORRENT' | 'BAD_PATH';

export class ManifestError extends CodedError<ManifestErrorCode> {
  override readonly name = 'ManifestError';
}

/** Each file beyond `SHORT_LIST_LIMITS` makes room for itself and one chunk. */
export function manifestLimits({ files }: Pick<ManifestInfo, 'files'>): {
  readonly bytes: number;
  readonly chunks: number;
} {
  const further = Math.max(0, files.length - SHORT_LIST_LIMITS.files);
  return { bytes: MAX_MANIFEST_BYTES + further * FILE_BYTES, chunks: MAX_CHUNKS + further };
}

/** Returns 8, 64 and 128 KiB, each doubled `scale` times. */
export function chunkSizes(scale = 0): ChunkSizes {
  return { min: 8192 << scale, mean: 65_536 << scale, max: 131_072 << scale };
}

/** Returns the smallest scale at which a content of this many bytes has about half of `MAX_CHUNKS` at most. */
export function chunkScaleFor(size: number): number {
  let scale = 0;
  while (scale < MAX_CHUNK_SCALE && size > (MAX_CHUNKS / 2) * chunkSizes(scale).mean) scale++;
  return scale;
}

/** Returns the first chunk that ends after a position in the torrent; the number of chunks if there is none. */
export function chunkAt({ offsets, lengths }: Pick<ManifestChunks, 'offsets' | 'lengths'>, offset: number): number {
  let low = 0;
  let high = offsets.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (offsets[middle] + lengths[middle] <= offset) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns the path that the sharer gave a file inside the content's folder, whatever it is called on this disk. */
export function sharedPathOf(files: FileTable, index: number): string {
  return files.original.insideOf(index);
}
