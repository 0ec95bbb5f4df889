import type { LogSettings } from '../../../runtime/logger.ts';
import type { CatalogueReader } from '../catalogue/catalogue-reader.ts';
import type { IndexQuery } from './contents-index.ts';
import type { ListedPage, QueryTiming } from './index-keeper.ts';

export interface ListingThreadOptions {
  /** The SQLite tables. */
  readonly path: string;
  readonly logging: LogSettings;
}

/** Methods of ContentsReader. */
export type ListingQuestion = 'content' | 'contentsOf' | 'rows';

export interface Reading {
  readonly answer: unknown;
  /** The last log entry in the tables if the tracker is private, and otherwise 0. */
  readonly privateIndex: bigint;
}

/** What the listing thread offers to the main thread. */
export interface ListingCalls {
  query(query: IndexQuery, timing: QueryTiming): ListedPage;
  /** Reads the tables as they are. */
  read(question: ListingQuestion, parameters: readonly unknown[]): Reading;
  readCatalogue(question: keyof CatalogueReader, parameters: readonly unknown[]): Reading;
}
