// Decides the order of a torrent's files, and what is known of them from the last torrent of the same path. A file that has not changed
// is the same object in both, so only the batches of a scan that differ are unpacked and compared.

import { type ContentLayout, contentBytes, MAX_FILES } from '../../../bittorrent/content-layout.ts';
import { PIECE_HASH_BYTES } from '../../../bittorrent/metainfo.ts';
import { planContent, type SourceFile } from '../../../bittorrent/metainfo-create.ts';
import { indexesIn, isPieceLengthFit, nextEntries } from '../../../bittorrent/next-layout.ts';
import { type ChunkColumns, chunkScaleFor } from '../../base/manifest/manifest.ts';
import { LOCAL_PATHS } from '../../disk/local-paths.ts';
import { filesIn } from '../../disk/tree/packed-files.ts';
import type { FoundFile, Source } from '../../disk/tree/source.ts';

const LEAST_BYTES = 1 << 20;
const LEAST_FILES = 100;

/** A torrent with everything that saves work for the next one. */
export interface Hashed {
  /** The files of each batch of its scan. */
  readonly batches: ReadonlyMap<string, readonly FoundFile[]>;
  /** Those files and the pad files, in the order of the torrent. */
  readonly entries: readonly (SourceFile & Partial<FoundFile>)[];
  /** The entries as its torrent has them, if they are at hand. */
  readonly files?: ContentLayout['files'];
  readonly pieceLength: number;
  readonly chunkScale: number;
  readonly hashes: Uint8Array;
  readonly chunks: ChunkColumns;
}

/** A torrent before it is hashed. `hashes` has room for all pieces. No piece of a file without chunks is known. */
export interface TorrentPlan extends Omit<Hashed, 'chunks' | 'files' | 'pieceLength'> {
  readonly layout: ContentLayout;
  /** For each piece, 1 if its hash is known. */
  readonly known: Uint8Array;
  /** For each entry, its index in the earlier torrent, or -1 if its chunks are not known. */
  readonly sameAs: Int32Array;
  readonly earlier: Hashed | undefined;
}

export interface PlanChoices {
  /** Bytes. Default: depends on the total size. */
  readonly pieceLength?: number | undefined;
  /** Keeps the pieces of the earlier torrent where that is possible. Otherwise the result depends only on the files. */
  readonly keepsPieces?: boolean | undefined;
}

/** @throws as `planContent` */
export function planTorrent(source: Source, earlier: Hashed | undefined, choices: PlanChoices): TorrentPlan {
  const batches = unpack(source.files.batches, earlier?.batches);
  const files = filesOf(batches);
  const isWorthIt = choices.keepsPieces && source.folders.length > 0 && !isSmall(files);
  const mayKeep = isWorthIt && earlier && isPieceLengthFit(earlier.pieceLength, sizeOf(files));
  const next = mayKeep && nextEntries(earlier.entries, files, earlier.pieceLength);
  const isKept = next && next.length <= MAX_FILES;
  const entries = isKept ? next : files;
  const pieceLength = isKept ? earlier.pieceLength : choices.pieceLength;
  const sameAs = indexesIn(earlier?.entries ?? [], entries);
  const known = earlier?.files && ((index: number) => (sameAs[index] < 0 ? undefined : earlier.files![sameAs[index]]));
  const layout = planContent(source.name, entries, { paths: LOCAL_PATHS, pieceLength, known });
  const chunkScale = chunkScaleFor(contentBytes(layout));
  if (chunkScale !== earlier?.chunkScale) sameAs.fill(-1);
  const pieces = knownPieces(layout, sameAs, earlier);
  return { batches, entries, layout, chunkScale, sameAs, earlier, ...pieces };
}

/** Returns the files of each batch. Those that have not changed are the objects from `earlier`. */
export function unpack(batches: readonly string[], earlier: Hashed['batches'] = new Map()): Hashed['batches'] {
  const present = new Set(batches);
  const isSame = (batch: string) => present.has(batch) && earlier.get(batch)?.every(({ isSettled }) => isSettled);
  const others = new Map<string, FoundFile>();
  for (const [batch, files] of earlier) {
    if (!isSame(batch)) for (const file of files) if (file.isSettled) others.set(fingerprint(file), file);
  }
  const known = (file: FoundFile) => (others.size > 0 && others.get(fingerprint(file))) || file;
  const filesOfBatch = (batch: string) => Array.from(filesIn({ batches: [batch] }), known);
  return new Map(batches.map((batch) => [batch, isSame(batch) ? earlier.get(batch)! : filesOfBatch(batch)]));
}

/** Returns the files in the order of the scan. */
export function filesOf(batches: Hashed['batches']): FoundFile[] {
  const files: FoundFile[] = [];
  for (const some of batches.values()) for (const file of some) files.push(file);
  return files;
}

/** Returns whether hashing all files again costs next to nothing. */
export function isSmall(files: readonly SourceFile[]): boolean {
  return files.length < LEAST_FILES && sizeOf(files) < LEAST_BYTES;
}

function sizeOf(files: readonly SourceFile[]): number {
  return files.reduce((sum, { length }) => sum + length, 0);
}

function fingerprint({ path, length, mode, state }: FoundFile): string {
  return `${length} ${mode} ${state.inode} ${state.changed} /${path.join('/')}`;
}

/** A piece keeps its hash if it lies within a stretch of unchanged entries that has moved by whole pieces, or not at all. */
function knownPieces({ files, size, pieceLength, pieceCount }: ContentLayout, sameAs: Int32Array, earlier?: Hashed) {
  const known = new Uint8Array(pieceCount);
  const hashes = new Uint8Array(pieceCount * PIECE_HASH_BYTES);
  if (earlier?.pieceLength !== pieceLength) return { known, hashes };
  const offsets = new Float64Array(earlier.entries.length + 1);
  for (let index = 0; index < earlier.entries.length; index++)
    offsets[index + 1] = offsets[index] + earlier.entries[index].length;
  const shiftOf = (index: number) => (sameAs[index] < 0 ? undefined : offsets[sameAs[index]] - files[index].offset);
  for (let index = 0; index < files.length; ) {
    const [from, shift] = [files[index].offset, shiftOf(index)];
    do index++;
    while (index < files.length && (files[index].length === 0 || shiftOf(index) === shift));
    if (shift === undefined || shift % pieceLength !== 0) continue;
    const to = files[index]?.offset ?? size;
    const first = Math.ceil(from / pieceLength);
    const end = to === size && to + shift === offsets.at(-1) ? pieceCount : Math.floor(to / pieceLength);
    const [earlierFirst, earlierEnd] = [first, end].map((piece) => (piece + shift / pieceLength) * PIECE_HASH_BYTES);
    known.fill(1, first, end);
    hashes.set(earlier.hashes.subarray(earlierFirst, earlierEnd), first * PIECE_HASH_BYTES);
  }
  return { known, hashes };
}
