import type { ContentDetail, ContentsPage, ContentsQuery, PeersQuery } from '../../base/content-queries.ts';
import type { DbManager } from '../tables/db-manager.ts';
import type { RowsPage, RowsQuery, TableName } from '../tables/table-rows.ts';
import type { ListingClient } from './listing-client.ts';
import { within } from './within.ts';

const WHOLE_SHA1 = /^[0-9a-f]{40}$/;
/** How long a query with `stale` waits for the database thread, which may be syncing, and for a new index. */
export const TABLES_PATIENCE_MS = 500;
const INDEX_PATIENCE_MS = 1_000;
/** A preview of a larger swarm is too much work for a page that asks again and again. */
const MAX_PREVIEWED_PEERS = 10_000;

export interface QuerySources {
  readonly database: Pick<DbManager, 'ask' | 'catchUp' | 'progress'>;
  readonly listing: ListingClient;
  commitIndex(): bigint;
  clusterTimeMs(): number;
}

/**
 * Decides which thread answers a query for contents. The database thread gives current answers. The listing thread reads the tables as
 * they are, and never waits for a write. Times in the answers are seconds of cluster time.
 */
export class ContentsQueries {
  readonly #sources: QuerySources;

  constructor(sources: QuerySources) {
    this.#sources = sources;
  }

  /** For how long the tables have lacked changes. */
  get tablesAgeMs(): number {
    const { database, commitIndex } = this.#sources;
    const { appliedIndex, behindSinceMs } = database.progress;
    return appliedIndex >= commitIndex() || behindSinceMs === undefined ? 0 : this.#since(behindSinceMs);
  }

  async list({ search, sort, order = 'asc', after, limit, name, stale }: ContentsQuery): Promise<ContentsPage> {
    const { database, listing, commitIndex, clusterTimeMs } = this.#sources;
    const index = commitIndex();
    if (search === undefined && sort === undefined) {
      return { ...(await database.ask(index, 'contents', { after, limit, name })), total: null };
    }
    await (stale ? this.#showInterest() : database.catchUp(index));
    const found = await listing.query(
      { search: search ?? '', sort: sort ?? 'sha1', order, after, limit },
      { tablesTimeMs: clusterTimeMs() - this.tablesAgeMs, patienceMs: stale ? INDEX_PATIENCE_MS : undefined },
    );
    const { appliedIndex, next, isPartial } = found;
    // The index selects and sorts the contents, and the tables have their values.
    const { contents } = await listing.read('contentsOf', found.sha1s);
    const ageMs = appliedIndex >= index ? 0 : this.#since(found.timeMs);
    const page = { contents, next, total: found.total, appliedIndex, ...(stale && { ageMs, isPartial }) };
    // The index lacks older versions and the newest contents, but their sha1 finds them.
    const whole = search?.trim().toLowerCase() ?? '';
    if (found.total > 0 || !WHOLE_SHA1.test(whole)) return page;
    const exact = await database.ask(index, 'contentsOf', [whole]);
    return { ...page, contents: exact.contents, total: exact.contents.length };
  }

  async one(sha1: string, query: PeersQuery): Promise<ContentDetail | undefined> {
    const { database, listing, commitIndex } = this.#sources;
    const current = () => database.ask(commitIndex(), 'content', sha1, query);
    if (!query.stale) return await current();
    const ageMs = this.tablesAgeMs;
    const stored = await listing.read('content', sha1, query);
    if (stored === undefined) return await current();
    if (stored.seeders + stored.leechers > MAX_PREVIEWED_PEERS) {
      await this.#showInterest();
      return { ...stored, ageMs };
    }
    const prompt = await ifPrompt(current().then((content) => ({ content })));
    return prompt ? prompt.content : { ...stored, ageMs };
  }

  async rows(table: TableName, query: RowsQuery): Promise<RowsPage & { ageMs: number }> {
    const { listing } = this.#sources;
    await this.#showInterest();
    const ageMs = this.tablesAgeMs;
    return { ...(await listing.read('rows', table, query)), ageMs };
  }

  /** Any question brings small tables up to date, and shortens the wait of large ones. */
  async #showInterest(): Promise<void> {
    const { database, commitIndex } = this.#sources;
    await ifPrompt(database.ask(commitIndex(), 'contentsOf', []));
  }

  /** Never 0, which would mean that nothing is missing. */
  #since(timeMs: number): number {
    return Math.max(1, Math.round(this.#sources.clusterTimeMs() - timeMs));
  }
}

/** Returns undefined if the database thread does not answer soon. */
function ifPrompt<Answer>(asking: Promise<Answer>): Promise<Answer | undefined> {
  return within(TABLES_PATIENCE_MS, asking).catch((error: { code?: string }) => {
    if (error.code !== 'TABLES_BEHIND') throw error;
    return undefined;
  });
}
