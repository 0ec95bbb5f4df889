import type { HashedChunks } from './chunk-table.ts';
import type { Namesake } from './recipes.ts';

export const NOT_FOUND = -1;

/** What a download hopes to find in an earlier version. */
export interface Sought {
  /** All different, and without zeros. */
  readonly chunks: HashedChunks;
  readonly chunkScale: number;
  /** Paths of files inside the content, with slashes. */
  readonly paths: readonly string[];
  /** How much to read and chunk if the earlier version has no manifest with such chunks. */
  readonly maxChunkedBytes: number;
  /** Who may get the new content. */
  readonly audience: ReuseAudience;
  /** True if the new content replaces the earlier one. Otherwise they only have the same name, which anybody can choose. */
  readonly isSuccessor: boolean;
}

export type ReuseAudience = 'public' | 'private' | 'sent';

export interface ChunkFindings {
  /** The position of each sought chunk in the earlier torrent, or NOT_FOUND. */
  readonly offsets: Float64Array;
  /** By the index of their paths. */
  readonly namesakes: ReadonlyMap<number, Namesake>;
}

export function audienceOf({
  isPrivate,
  sent,
}: {
  readonly isPrivate: boolean;
  readonly sent?: unknown;
}): ReuseAudience {
  if (sent) return 'sent';
  return isPrivate ? 'private' : 'public';
}

export const NO_FINDINGS: ChunkFindings = { offsets: new Float64Array(), namesakes: new Map() };
