import type { ContentLayout } from '../../../bittorrent/content-layout.ts';
import type { Bitfield } from '../../base/bitfield.ts';
import { chunkAt, type ManifestChunks } from '../../base/manifest/manifest.ts';
import { ChunkTable } from './chunk-table.ts';

/** With more chunks to fetch, choosing would hold the thread, and save little. */
const MAX_MISSING = 4096;
/** The same for all chunks. */
const MAX_SEARCHED = 262_144;

export type ChunkPositions = Omit<ManifestChunks, 'first'>;

/** If few pieces are missing, returns only their chunks and those that equal one of them. Otherwise returns all. */
export function relevantChunks({ pieceLength }: ContentLayout, have: Bitfield, all: ChunkPositions): ChunkPositions {
  if (have.count === 0 || all.lengths.length > MAX_SEARCHED) return all;
  const chosen = new Set<number>();
  for (let piece = 0; piece < have.size; piece++) {
    if (have.has(piece)) continue;
    const end = (piece + 1) * pieceLength;
    for (let chunk = chunkAt(all, piece * pieceLength); all.offsets[chunk] < end; chunk++) {
      if (chosen.add(chunk).size > MAX_MISSING) return all;
    }
  }
  const table = new ChunkTable(pick(all, chosen));
  for (let chunk = 0; chunk < chosen.size; chunk++) table.add(chunk);
  table.findAll(all, (chunk) => chosen.add(chunk));
  return pick(all, chosen);
}

function pick({ offsets, lengths, hashes }: ChunkPositions, chosen: ReadonlySet<number>): ChunkPositions {
  const chunks = Uint32Array.from(chosen).sort();
  return {
    offsets: Float64Array.from(chunks, (chunk) => offsets[chunk]),
    lengths: Float64Array.from(chunks, (chunk) => lengths[chunk]),
    hashes: BigUint64Array.from(chunks, (chunk) => hashes[chunk]),
  };
}
