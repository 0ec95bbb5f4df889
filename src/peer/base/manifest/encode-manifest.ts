import { padsOf } from '../../../bittorrent/content-layout.ts';

import { utf8Bytes } from '../../../bittorrent/torrent-paths.ts';
import {
  type ChunkColumns,
  MANIFEST_MAGIC,
  MANIFEST_VERSION,
  MAX_TREE_BYTES,
  MAX_TREE_ENTRIES,
  ManifestError,
  type ManifestFolder,
  type ManifestInfo,
  type ManifestLink,
  MODE_BITS,
  manifestLimits,
} from './manifest.ts';
import { FieldWriter } from './manifest-bytes.ts';

export interface ManifestParts {
  /** By file index. Those of pad files do not count, and neither do the bits beyond `MODE_BITS`. */
  readonly modes: ArrayLike<number>;
  readonly mtimesUs: ArrayLike<number>;
  /** All folders in any order, with the content's own; none for a single file. */
  readonly folders: readonly ManifestFolder[];
  /** In any order. */
  readonly links: readonly ManifestLink[];
  readonly chunkScale: number;
  readonly chunks: ChunkColumns;
}

const LIKELY_FILE_BYTES = 11;
const LIKELY_CHUNK_BYTES = 11;

/**
 * Returns the canonical bytes of a manifest. If there are more chunks than `manifestLimits` allows, the files with the most get none.
 * Only `parseManifest` checks that the parts agree with each other.
 * @throws {ManifestError} TOO_LARGE if the folders and links exceed the limits
 */
export function encodeManifest(info: ManifestInfo, parts: ManifestParts): Uint8Array {
  const { dropped, total } = withinLimit(info, parts.chunks.first);
  const out = new FieldWriter();
  out.uint32(MANIFEST_MAGIC);
  out.count(MANIFEST_VERSION);
  out.bytes(info.infoHash);
  out.count(parts.chunkScale);
  out.count(total);
  writeTree(out, parts);
  out.reserve(info.files.length * LIKELY_FILE_BYTES + total * LIKELY_CHUNK_BYTES);
  writeFiles(out, info, parts, dropped);
  const maxBytes = manifestLimits(info).bytes;
  if (out.length > maxBytes) {
    throw new ManifestError('TOO_LARGE', `its folders and links take more than ${maxBytes >> 20} MiB to list`);
  }
  return out.finish();
}

function writeFiles(
  out: FieldWriter,
  { files }: ManifestInfo,
  parts: ManifestParts,
  dropped: ReadonlySet<number>,
): void {
  const { first, lengths, hashes } = parts.chunks;
  const hashWords = new Int32Array(hashes.buffer, hashes.byteOffset, 2 * hashes.length);
  for (let index = 0; index < files.length; index++) {
    if (!files.isStored(index)) continue;
    const end = dropped.size > 0 && dropped.has(index) ? first[index] : first[index + 1];
    out.uint16(parts.modes[index] & MODE_BITS);
    out.time(parts.mtimesUs[index]);
    out.count(end - first[index]);
    for (let chunk = first[index]; chunk < end; chunk++) {
      out.count(lengths[chunk]);
      out.uint64From(hashWords, chunk);
    }
  }
}

function writeTree(out: FieldWriter, { folders, links }: ManifestParts): void {
  const entries = [...folders, ...links].sort((one, other) => comparePaths(one.path, other.path));
  if (entries.length > MAX_TREE_ENTRIES) {
    throw new ManifestError('TOO_LARGE', `it has more than ${MAX_TREE_ENTRIES} folders and links`);
  }
  out.count(entries.length);
  let treeBytes = 0;
  for (const entry of entries) {
    const isLink = 'target' in entry;
    treeBytes += utf8Bytes(entry.path.join('/')) + (isLink ? utf8Bytes(entry.target) : 0);
    if (treeBytes > MAX_TREE_BYTES) {
      throw new ManifestError(
        'TOO_LARGE',
        `the paths of its folders and links have more than ${MAX_TREE_BYTES >> 20} MiB`,
      );
    }
    out.count(2 * entry.path.length + Number(isLink));
    out.text(entry.path.at(-1) ?? '');
    out.time(entry.mtimeUs);
    if (isLink) out.text(entry.target);
    else out.uint16(entry.mode & MODE_BITS);
  }
}

/** Puts a folder directly before its entries, and those in the order of their names. */
function comparePaths(one: readonly string[], other: readonly string[]): number {
  for (let depth = 0; depth < one.length && depth < other.length; depth++) {
    if (one[depth] !== other[depth]) return one[depth] < other[depth] ? -1 : 1;
  }
  return one.length - other.length;
}

/** Returns the indexes of the files that get no chunks, and the number of chunks of the others. */
function withinLimit(info: ManifestInfo, first: Uint32Array) {
  const { files } = info;
  const countOf = (index: number) => first[index + 1] - first[index];
  const dropped = new Set<number>();
  let total = first[files.length];
  for (const pad of padsOf(info)) total -= countOf(pad);
  const maxChunks = manifestLimits(info).chunks;
  if (total <= maxChunks) return { dropped, total };
  const indexes = [...files.stored()];
  const mostFirst = indexes.sort((one, other) => countOf(other) - countOf(one));
  for (const index of mostFirst) {
    if (total <= maxChunks) break;
    total -= countOf(index);
    dropped.add(index);
  }
  return { dropped, total };
}

/** After the magic number and the version. */
const INFO_HASH_AT = 5;

/** Returns a copy of a manifest for another torrent of the same files. */
export function withInfoHash(manifest: Uint8Array, infoHash: Uint8Array): Uint8Array {
  const copy = new Uint8Array(manifest);
  copy.set(infoHash, INFO_HASH_AT);
  return copy;
}
