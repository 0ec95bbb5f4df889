import type { StoredVersion } from '../../store/earlier-version.ts';
import type { ChunkList } from './chunk-table.ts';
import type { EarlierPart, Namesake } from './recipes.ts';

export const NOT_FOUND = -1;

/** What a download hopes to find in an earlier version. */
export interface Sought {
  /** All different, and without zeros. */
  readonly chunks: ChunkList;
  readonly chunkScale: number;
  /** Paths of files inside the content, with slashes. */
  readonly paths: readonly string[];
  /** How much to read and chunk if the earlier version has no manifest with such chunks. */
  readonly maxChunkedBytes: number;
  /** Who may get the new content. */
  readonly audience: Audience;
  /** True if the new content replaces the earlier one. Otherwise they only have the same name, which anybody can choose. */
  readonly isSuccessor: boolean;
}

export type Audience = 'public' | 'private' | 'sent';

export interface Findings {
  /** The position of each sought chunk in the earlier torrent, or NOT_FOUND. */
  readonly offsets: Float64Array;
  /** By the index of their paths. */
  readonly namesakes: ReadonlyMap<number, Namesake>;
}

/** The thread that reads earlier versions. Each download names itself by a number. */
export interface EarlierCalls {
  /** Searches a version, and keeps it for `read` if it has anything. @param version its index in the download's list */
  search(download: number, version: number, stored: StoredVersion, sought: Sought): Promise<Findings>;
  /** Reads parts of a piece into shared memory. Returns the indexes of those that could not be read. */
  read(download: number, parts: readonly EarlierRead[], into: Uint8Array): number[];
  /** Drops the versions of a download, and stops its searches. */
  forget(download: number): void;
}

export type EarlierRead = Pick<EarlierPart, 'version' | 'offset' | 'begin' | 'length'>;

export function audienceOf({ isPrivate, sent }: { readonly isPrivate: boolean; readonly sent?: unknown }): Audience {
  if (sent) return 'sent';
  return isPrivate ? 'private' : 'public';
}
