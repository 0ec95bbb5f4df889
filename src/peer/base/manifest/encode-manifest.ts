import { padsOf } from '../../../bittorrent/content-layout.ts';
import { type Earlier, type EncodedList, joinBytes, spliceList } from '../../../bittorrent/stretches.ts';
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

export interface EncodedManifest {
  readonly bytes: Uint8Array;
  /** The entries of its files, as a view of `bytes`. Undefined if some have lost their chunks, which depends on the others. */
  readonly list: EncodedList | undefined;
}

/**
 * Returns the canonical bytes of a manifest. If there are more than `MAX_CHUNKS` chunks, the files with the most get none.
 * Only `parseManifest` checks that the parts agree with each other.
 * @throws {ManifestError} TOO_LARGE if the folders and links exceed the limits
 */
export function encodeManifest(info: ManifestInfo, parts: ManifestParts): Uint8Array {
  return encodeNextManifest(info, parts).bytes;
}

/** Like `encodeManifest`, but copies the entries of the files that have not changed. */
export function encodeNextManifest(
  info: ManifestInfo,
  parts: ManifestParts,
  earlier?: Earlier<EncodedList>,
): EncodedManifest {
  const { dropped, total } = withinLimit(info, parts.chunks.first);
  const head = new FieldWriter();
  head.uint32(MANIFEST_MAGIC);
  head.count(MANIFEST_VERSION);
  head.bytes(info.infoHash);
  head.count(parts.chunkScale);
  head.count(total);
  writeTree(head, parts);
  const isWhole = dropped.size === 0;
  const encode = (from: number, to: number) => encodeFiles(info, parts, dropped, from, to);
  const list = spliceList(info.files.length, isWhole ? earlier : undefined, encode);
  if (head.length + list.bytes.length > MAX_MANIFEST_BYTES) {
    throw new ManifestError(
      'TOO_LARGE',
      `its folders and links take more than ${MAX_MANIFEST_BYTES >> 20} MiB to list`,
    );
  }
  const bytes = joinBytes([head.finish(), list.bytes]);
  return { bytes, list: isWhole ? { bytes: bytes.subarray(head.length), ends: list.ends } : undefined };
}

function encodeFiles(
  { files }: ManifestInfo,
  parts: ManifestParts,
  dropped: ReadonlySet<number>,
  from: number,
  to: number,
): EncodedList {
  const { first, lengths, hashes } = parts.chunks;
  const out = new FieldWriter();
  const ends = new Uint32Array(to - from);
  for (let index = from; index < to; index++) {
    if (files[index].kind === 'file') {
      const { mode, mtimeUs } = parts.files[index] as Attributes;
      const end = dropped.has(index) ? first[index] : first[index + 1];
      out.uint16(mode & MODE_BITS);
      out.time(mtimeUs);
      out.count(end - first[index]);
      for (let chunk = first[index]; chunk < end; chunk++) {
        out.count(lengths[chunk]);
        out.uint64(hashes[chunk]);
      }
    }
    ends[index - from] = out.length;
  }
  return { bytes: out.finish(), ends };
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
  // A real file whose name makes it a pad file has chunks, which are not written.
  let padIndex = 0;
  for (const pad of padsOf(info)) {
    padIndex = files.indexOf(pad, padIndex);
    total -= countOf(padIndex);
  }
  if (total <= MAX_CHUNKS) return { dropped, total };
  const indexes = [...files.keys()].filter((index) => files[index].kind === 'file');
  const mostFirst = indexes.sort((one, other) => countOf(other) - countOf(one));
  for (const index of mostFirst) {
    if (total <= MAX_CHUNKS) break;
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
