import type { LogSettings } from '../../../runtime/logger.ts';
import type { IndexQuery } from './contents-index.ts';
import type { ListedPage, QueryTiming } from './index-keeper.ts';

export interface ListingThreadOptions {
  /** The SQLite tables. */
  readonly path: string;
  readonly logging: LogSettings;
}

/** Methods of ContentsReader. */
export type ListingQuestion = 'content' | 'contentsOf' | 'rows';

/** What the listing thread offers to the main thread. */
export interface ListingCalls {
  query(query: IndexQuery, timing: QueryTiming): ListedPage;
  /** Reads the tables as they are. `privateIndex` is their last log entry if the tracker is private, and otherwise 0. */
  read(question: ListingQuestion, parameters: readonly unknown[]): { answer: unknown; privateIndex: bigint };
}
