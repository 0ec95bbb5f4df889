// Decides the order of a torrent's files, and what is known of them from the last torrent of the same path.

import type { ContentLayout } from '../../../bittorrent/content-layout.ts';
import { compareTables } from '../../../bittorrent/files/compare-tables.ts';
import { type FileRun, filterRuns, outsideRuns } from '../../../bittorrent/files/file-runs.ts';
import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { LIST_LIMITS, SHORT_LIST_LIMITS } from '../../../bittorrent/list-limits.ts';
import { PIECE_HASH_BYTES } from '../../../bittorrent/metainfo.ts';
import { planContent } from '../../../bittorrent/metainfo-create.ts';
import { isPieceLengthFit, nextArrangement } from '../../../bittorrent/next-layout.ts';
import { isAddedPad } from '../../../bittorrent/pad-files.ts';
import { type ChunkColumns, chunkScaleFor } from '../../base/manifest/manifest.ts';
import { LOCAL_PATHS } from '../../disk/local-paths.ts';
import { arrangedFiles, type FoundFiles, isUnchanged } from '../../disk/tree/found-files.ts';
import type { Source } from '../../disk/tree/source.ts';

const LEAST_BYTES = 1 << 20;
const LEAST_FILES = 100;

/** A torrent with everything that saves work for the next one. */
export interface Hashed {
  /** In the order of the torrent, with its pad files. */
  readonly files: FoundFiles;
  readonly pieceLength: number;
  readonly chunkScale: number;
  readonly hashes: Uint8Array;
  readonly chunks: ChunkColumns;
}

/** A torrent before it is hashed. `hashes` has room for all pieces. No piece of a file without chunks is known. */
export interface TorrentPlan extends Omit<Hashed, 'chunks' | 'pieceLength'> {
  readonly layout: ContentLayout;
  /** For each piece, 1 if its hash is known. */
  readonly known: Uint8Array;
  /** The files whose chunks `earlier` has. */
  readonly unchanged: readonly FileRun[];
  /** The bytes of the other files; Infinity unless the earlier torrent still leads to the same order of the files. */
  readonly changedBytes: number;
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
  const kept = earlier && keptOrder(source, earlier, choices);
  const files = kept ?? source.files;
  const pieceLength = kept ? earlier.pieceLength : choices.pieceLength;
  const layout = planContent(source.name, files.table, { paths: LOCAL_PATHS, pieceLength });
  const chunkScale = chunkScaleFor(source.files.table.size);
  const samePaths = earlier ? compareTables(earlier.files.table, files.table) : [];
  const unchanged = earlier?.chunkScale === chunkScale ? unchangedAmong(samePaths, earlier.files, files) : [];
  const isInPlace =
    earlier?.pieceLength === layout.pieceLength && keepsPlaces(samePaths, earlier.files.table, files.table);
  const changedBytes = isInPlace ? bytesOutside(unchanged, files.table) : Number.POSITIVE_INFINITY;
  return { files, layout, chunkScale, unchanged, changedBytes, earlier, ...knownPieces(layout, unchanged, earlier) };
}

/** Returns whether hashing all files again costs next to nothing. */
export function isSmall({ length, size }: FileTable): boolean {
  return length < LEAST_FILES && size < LEAST_BYTES;
}

/** Returns the files in the order that keeps the earlier pieces; undefined if they must be sorted. */
function keptOrder(
  source: Source,
  earlier: Hashed,
  { keepsPieces, keepsSameLayout }: PlanChoices,
): FoundFiles | undefined {
  const { table } = source.files;
  const before = earlier.files.table;
  const isWorthIt = (keepsPieces || keepsSameLayout) && source.folders.length > 0 && !isSmall(table);
  if (!isWorthIt || !isPieceLengthFit(earlier.pieceLength, table.size)) return undefined;
  const arrangement = nextArrangement(before, table, earlier.pieceLength);
  // Pad files must not make the list too long for a preview.
  const limits = table.length <= SHORT_LIST_LIMITS.files ? SHORT_LIST_LIMITS : LIST_LIMITS;
  if (arrangement.order.length > limits.files) return undefined;
  const files = arrangedFiles(source.files, arrangement);
  if (keepsPieces) return files;
  const isSameLayout =
    before.size === files.table.size && keepsPlaces(compareTables(before, files.table), before, files.table);
  return isSameLayout ? files : undefined;
}

/** Returns whether all entries have their earlier paths and offsets. */
function keepsPlaces(samePaths: readonly FileRun[], earlier: FileTable, later: FileTable): boolean {
  if (earlier.length !== later.length || samePaths.length !== 1 || samePaths[0].count !== later.length) return false;
  return !later.some((index) => earlier.offsetOf(index) !== later.offsetOf(index));
}

function unchangedAmong(samePaths: readonly FileRun[], earlier: FoundFiles, later: FoundFiles): FileRun[] {
  const { table } = later;
  return filterRuns(samePaths, (from, to) => {
    if (earlier.table.lengthOf(from) !== table.lengthOf(to)) return false;
    return isAddedPad(table, to) || isUnchanged(earlier, from, later, to);
  });
}

function bytesOutside(runs: readonly FileRun[], files: FileTable): number {
  return outsideRuns(runs, files.length).reduce((sum, index) => sum + files.lengthOf(index), 0);
}

/** A piece keeps its hash if it lies within unchanged bytes that have moved by whole pieces, or not at all. */
function knownPieces(layout: ContentLayout, unchanged: readonly FileRun[], earlier: Hashed | undefined) {
  const { size, pieceLength, pieceCount } = layout;
  const known = new Uint8Array(pieceCount);
  const hashes = new Uint8Array(pieceCount * PIECE_HASH_BYTES);
  if (earlier?.pieceLength !== pieceLength) return { known, hashes };
  const before = earlier.files.table;
  for (const { start, end, shift } of unchangedBytes(unchanged, before, layout.files)) {
    if (shift % pieceLength !== 0) continue;
    const first = Math.ceil(start / pieceLength);
    const last = end === size && end + shift === before.size ? pieceCount : Math.floor(end / pieceLength);
    const earlierAt = (piece: number) => (piece + shift / pieceLength) * PIECE_HASH_BYTES;
    known.fill(1, first, last);
    hashes.set(earlier.hashes.subarray(earlierAt(first), earlierAt(last)), first * PIECE_HASH_BYTES);
  }
  return { known, hashes };
}

/** Returns the ranges of a torrent that the earlier one has `shift` bytes later. Empty files do not divide a range. */
function unchangedBytes(unchanged: readonly FileRun[], earlier: FileTable, later: FileTable) {
  const ranges: { start: number; end: number; shift: number }[] = [];
  for (const { from, to, count } of unchanged) {
    const start = later.offsetOf(to);
    const end = later.offsetOf(to + count);
    if (start === end) continue;
    const shift = earlier.offsetOf(from) - start;
    const last = ranges.at(-1);
    if (last?.end === start && last.shift === shift) last.end = end;
    else ranges.push({ start, end, shift });
  }
  return ranges;
}
