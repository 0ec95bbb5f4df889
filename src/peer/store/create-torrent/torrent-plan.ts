// Decides the order of a torrent's files, and what is known of them from the last torrent of the same path. A file that has not changed
// is the same object in both, so only the batches of a scan that differ are unpacked and compared.

import { type ContentLayout, MAX_FILES } from '../../../bittorrent/content-layout.ts';
import { PIECE_HASH_BYTES } from '../../../bittorrent/metainfo.ts';
import { planContent, type SourceFile } from '../../../bittorrent/metainfo-create.ts';
import { indexesIn, isPieceLengthFit, nextEntries } from '../../../bittorrent/next-layout.ts';
import { type EncodedList, joinLists, type Stretch, stretchesOf } from '../../../bittorrent/stretches.ts';
import { type ChunkColumns, chunkScaleFor } from '../../base/manifest/manifest.ts';
import { LOCAL_PATHS } from '../../disk/local-paths.ts';
import { filesIn } from '../../disk/tree/packed-files.ts';
import type { FoundFile, Source } from '../../disk/tree/source.ts';
import type { StateList } from '../ownership/state-list.ts';

const LEAST_BYTES = 1 << 20;
const LEAST_FILES = 100;

/** The files of one batch of a scan. */
export interface UnpackedBatch {
  readonly files: readonly FoundFile[];
  /** Their lengths together. */
  readonly bytes: number;
  /** True if all of them are. */
  readonly isSettled: boolean;
}

/** The lists that were made of a torrent's entries. The next version copies the stretches that have not changed. */
export interface MadeLists {
  /** As the parsed torrent has them. */
  readonly files: ContentLayout['files'];
  readonly info: EncodedList;
  readonly manifest: EncodedList | undefined;
  readonly states: StateList;
}

/** A torrent with everything that saves work for the next one. */
export interface Hashed {
  /** By the text of each batch of its scan. */
  readonly batches: ReadonlyMap<string, UnpackedBatch>;
  /** Those files and the pad files, in the order of the torrent. */
  readonly entries: readonly (SourceFile & Partial<FoundFile>)[];
  /** Only in memory. */
  readonly lists?: MadeLists;
  readonly pieceLength: number;
  readonly chunkScale: number;
  readonly hashes: Uint8Array;
  readonly chunks: ChunkColumns;
}

/** A torrent before it is hashed. `hashes` has room for all pieces. No piece of a file without chunks is known. */
export interface TorrentPlan extends Omit<Hashed, 'chunks' | 'lists' | 'pieceLength'> {
  readonly layout: ContentLayout;
  /** For each piece, 1 if its hash is known. */
  readonly known: Uint8Array;
  /** For each entry, its index in the earlier torrent, or -1 if its chunks are not known. */
  readonly sameAs: Int32Array;
  /** The same in short. */
  readonly stretches: readonly Stretch[];
  readonly earlier: Hashed | undefined;
}

export interface PlanChoices {
  /** Bytes. Default: depends on the total size. */
  readonly pieceLength?: number | undefined;
  /** Keeps the pieces of the earlier torrent where that is possible. Otherwise the result depends only on the files. */
  readonly keepsPieces?: boolean | undefined;
  /** Keeps them only if no file was added, removed, renamed or resized. So the same files keep their sha1. */
  readonly keepsSameLayout?: boolean | undefined;
}

/** @throws as `planContent` */
export function planTorrent(source: Source, earlier: Hashed | undefined, choices: PlanChoices): TorrentPlan {
  const batches = unpack(source.files.batches, earlier?.batches);
  const files = filesOf(batches);
  const size = batches.values().reduce((sum, { bytes }) => sum + bytes, 0);
  const { keepsPieces, keepsSameLayout } = choices;
  const isWorthIt = (keepsPieces || keepsSameLayout) && source.folders.length > 0 && !isSmall(files);
  const mayKeep = isWorthIt && earlier && isPieceLengthFit(earlier.pieceLength, size);
  const next = mayKeep && nextEntries(earlier.entries, files, earlier.pieceLength);
  const isKept = next && next.length <= MAX_FILES && (keepsPieces || isSameLayout(earlier.entries, next));
  const entries = isKept ? next : files;
  const pieceLength = isKept ? earlier.pieceLength : choices.pieceLength;
  const chunkScale = chunkScaleFor(size);
  const sameAs = indexesIn(earlier?.entries ?? [], entries);
  if (chunkScale !== earlier?.chunkScale) sameAs.fill(-1);
  const stretches = stretchesOf(sameAs);
  const earlierFiles = earlier?.lists && { list: earlier.lists.files, stretches };
  const layout = planContent(source.name, entries, { paths: LOCAL_PATHS, pieceLength, earlier: earlierFiles });
  const pieces = knownPieces(layout, stretches, earlier);
  return { batches, entries, layout, chunkScale, sameAs, stretches, earlier, ...pieces };
}

/** Returns the files of each batch. Those that have not changed are the objects from `earlier`. */
export function unpack(batches: readonly string[], earlier: Hashed['batches'] = new Map()): Hashed['batches'] {
  const present = new Set(batches);
  const isSame = (batch: string) => present.has(batch) && earlier.get(batch)?.isSettled;
  const others = new Map<string, FoundFile>();
  for (const [batch, { files }] of earlier) {
    if (!isSame(batch)) for (const file of files) if (file.isSettled) others.set(fingerprint(file), file);
  }
  const known = (file: FoundFile) => (others.size > 0 && others.get(fingerprint(file))) || file;
  const unpackBatch = (batch: string): UnpackedBatch => {
    const files = Array.from(filesIn({ batches: [batch] }), known);
    return { files, bytes: sizeOf(files), isSettled: files.every(({ isSettled }) => isSettled) };
  };
  return new Map(batches.map((batch) => [batch, isSame(batch) ? earlier.get(batch)! : unpackBatch(batch)]));
}

/** Returns the files in the order of the scan. */
export function filesOf(batches: Hashed['batches']): FoundFile[] {
  return joinLists(Array.from(batches.values(), ({ files }) => files));
}

/** Returns whether hashing all files again costs next to nothing. */
export function isSmall(files: readonly SourceFile[]): boolean {
  return files.length < LEAST_FILES && sizeOf(files) < LEAST_BYTES;
}

function isSameLayout(earlier: readonly SourceFile[], next: readonly SourceFile[]): boolean {
  const isSame = (file: SourceFile, other: SourceFile): boolean =>
    file === other || (file.length === other.length && file.path.join('/') === other.path.join('/'));
  return earlier.length === next.length && next.every((file, index) => isSame(file, earlier[index]));
}

function sizeOf(files: readonly SourceFile[]): number {
  return files.reduce((sum, { length }) => sum + length, 0);
}

function fingerprint({ path, length, mode, state }: FoundFile): string {
  return `${length} ${mode} ${state.inode} ${state.changed} /${path.join('/')}`;
}

/** A piece keeps its hash if it lies within unchanged bytes that have moved by whole pieces, or not at all. */
function knownPieces(layout: ContentLayout, stretches: readonly Stretch[], earlier: Hashed | undefined) {
  const { size, pieceLength, pieceCount } = layout;
  const known = new Uint8Array(pieceCount);
  const hashes = new Uint8Array(pieceCount * PIECE_HASH_BYTES);
  if (earlier?.pieceLength !== pieceLength) return { known, hashes };
  const earlierOffset = earlier.lists ? offsetsIn(earlier.lists.files) : summedOffsets(earlier.entries);
  const earlierSize = earlierOffset(earlier.entries.length);
  for (const { start, end, shift } of unchangedBytes(stretches, offsetsIn(layout.files), earlierOffset)) {
    if (shift % pieceLength !== 0) continue;
    const first = Math.ceil(start / pieceLength);
    const last = end === size && end + shift === earlierSize ? pieceCount : Math.floor(end / pieceLength);
    const earlierAt = (piece: number) => (piece + shift / pieceLength) * PIECE_HASH_BYTES;
    known.fill(1, first, last);
    hashes.set(earlier.hashes.subarray(earlierAt(first), earlierAt(last)), first * PIECE_HASH_BYTES);
  }
  return { known, hashes };
}

/** Returns the position of an entry in its torrent; the size for the index after the last one. */
type Offsets = (index: number) => number;

/** Returns the ranges of a torrent that the earlier one has `shift` bytes later. Empty files do not divide a range. */
function unchangedBytes(stretches: readonly Stretch[], offset: Offsets, earlierOffset: Offsets) {
  const ranges: { start: number; end: number; shift: number }[] = [];
  for (const { from, to, count } of stretches) {
    const start = offset(to);
    const end = offset(to + count);
    if (from < 0 || start === end) continue;
    const shift = earlierOffset(from) - start;
    const last = ranges.at(-1);
    if (last?.end === start && last.shift === shift) last.end = end;
    else ranges.push({ start, end, shift });
  }
  return ranges;
}

function offsetsIn(files: ContentLayout['files']): Offsets {
  return (index) => (index === 0 ? 0 : files[index - 1].offset + files[index - 1].length);
}

function summedOffsets(entries: readonly SourceFile[]): Offsets {
  const offsets = new Float64Array(entries.length + 1);
  for (let index = 0; index < entries.length; index++) offsets[index + 1] = offsets[index] + entries[index].length;
  return (index) => offsets[index];
}
