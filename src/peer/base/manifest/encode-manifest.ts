import { utf8Bytes } from '../../../bittorrent/torrent-paths.ts';
import {
  type Attributes,
  type ChunkColumns,
  MANIFEST_MAGIC,
  MANIFEST_VERSION,
  MAX_CHUNKS,
  MAX_MANIFEST_BYTES,
  MAX_TREE_BYTES,
  MAX_TREE_ENTRIES,
  ManifestError,
  type ManifestFolder,
  type ManifestInfo,
  type ManifestLink,
  MODE_BITS,
} from './manifest.ts';
import { FieldWriter } from './manifest-bytes.ts';

export interface ManifestParts {
  /** By file index. Pad files need none. */
  readonly files: readonly (Partial<Attributes> | undefined)[];
  /** All folders in any order, with the content's own; none for a single file. */
  readonly folders: readonly ManifestFolder[];
  /** In any order. */
  readonly links: readonly ManifestLink[];
  readonly chunkScale: number;
  readonly chunks: ChunkColumns;
}

/**
 * Returns the canonical bytes of a manifest. If there are more than `MAX_CHUNKS` chunks, the files with the most get none.
 * Only `parseManifest` checks that the parts agree with each other.
 * @throws {ManifestError} TOO_LARGE if the folders and links exceed the limits
 */
export function encodeManifest(info: ManifestInfo, parts: ManifestParts): Uint8Array {
  const out = new FieldWriter();
  out.uint32(MANIFEST_MAGIC);
  out.count(MANIFEST_VERSION);
  out.bytes(info.infoHash);
  out.count(parts.chunkScale);
  const { counts, total } = countsWithinLimit(info, parts.chunks.first);
  out.count(total);
  writeTree(out, parts);
  const { first, lengths, hashes } = parts.chunks;
  for (let index = 0; index < info.files.length; index++) {
    if (info.files[index].kind !== 'file') continue;
    const { mode, mtimeUs } = parts.files[index] as Attributes;
    out.uint16(mode & MODE_BITS);
    out.time(mtimeUs);
    out.count(counts[index]);
    for (let chunk = first[index]; chunk < first[index] + counts[index]; chunk++) {
      out.count(lengths[chunk]);
      out.uint64(hashes[chunk]);
    }
  }
  if (out.length > MAX_MANIFEST_BYTES) {
    throw new ManifestError(
      'TOO_LARGE',
      `its folders and links take more than ${MAX_MANIFEST_BYTES >> 20} MiB to list`,
    );
  }
  return out.finish();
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

/** Returns the number of chunks to write for each file, and their sum. */
function countsWithinLimit({ files }: ManifestInfo, first: Uint32Array) {
  const counts = new Uint32Array(files.length);
  let total = 0;
  for (let index = 0; index < files.length; index++) {
    if (files[index].kind === 'file') counts[index] = first[index + 1] - first[index];
    total += counts[index];
  }
  const mostFirst = total > MAX_CHUNKS ? [...counts.keys()].sort((one, other) => counts[other] - counts[one]) : [];
  for (const index of mostFirst) {
    if (total <= MAX_CHUNKS) break;
    total -= counts[index];
    counts[index] = 0;
  }
  return { counts, total };
}
