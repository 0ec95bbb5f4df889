import type { DatabaseSync } from 'node:sqlite';
import { closeQuietly } from '../../runtime/sqlite-file.ts';
import { HAS_FACTORS, hasPrivateTables, OF_USER, readSite, TOTALS_WITH_SHA1, userOf } from './private-tables.ts';
import type { ContentFactors, ContentTotals, Site, Totals, UserSummary } from './records.ts';

/** A page of a list in the order of its keys. */
export interface PageQuery {
  /** `next` of the previous page. */
  readonly after?: string | undefined;
  readonly limit: number;
}

export interface UsersQuery extends PageQuery {
  /** Only users whose IDs begin with this. */
  readonly prefix?: string | undefined;
}

export interface FeedQuery {
  /** From the previous page. Without one, the feed begins with all totals. */
  readonly cursor?: string | undefined;
  readonly limit: number;
}

export interface FeedPage {
  /** The current totals that have changed since the cursor, in the order of their last changes. */
  readonly totals: ContentTotals[];
  /** Valid at every instance of the cluster. */
  readonly cursor: string;
  /** True if the next page has totals already. */
  readonly hasMore: boolean;
}

export class CursorError extends Error {
  override readonly name = 'CursorError';
  readonly code: 'BAD_CURSOR' | 'FOREIGN_CURSOR';
  constructor(code: CursorError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

/** The ID of the feed, and the number of the last report that the reader has seen. `0` is the beginning of every feed. */
const CURSOR = /^(?:0|([0-9a-f]{16})-([1-9][0-9]{0,14}))$/;

const TOTALS = `uploaded, downloaded, round(credited_upload) AS creditedUpload, round(credited_download) AS creditedDownload,
  seeding_seconds AS seedingSeconds, completions`;
const sumOf = (value: string) => `min(total(${value}), ${Number.MAX_SAFE_INTEGER})`;
const SUMS = `${sumOf('uploaded')} AS uploaded, ${sumOf('downloaded')} AS downloaded,
  ${sumOf('round(credited_upload)')} AS creditedUpload, ${sumOf('round(credited_download)')} AS creditedDownload,
  total(seeding_seconds) AS seedingSeconds, total(completions) AS completions`;

/** Reads the tables of a private tracker for the API. Use it on the thread that writes them, so that each result is consistent. */
export class PrivateReader {
  readonly #db: DatabaseSync;

  constructor(db: DatabaseSync) {
    this.#db = db;
  }

  site(): Site & { readonly users: number } {
    const { feedId: _, operations: __, ...site } = readSite(this.#db);
    return { ...site, users: this.#all<{ users: number }>('SELECT count(*) AS users FROM USERS')[0]?.users ?? 0 };
  }

  users({ after = '', prefix = '', limit }: UsersQuery): { users: UserSummary[]; next: string | null } {
    const sql = 'SELECT * FROM USERS WHERE id >= max(?1, ?2) AND id <> ?1 AND id < ?3 ORDER BY id LIMIT ?4';
    // No character of an ID is higher than the tilde.
    const rows = this.#all<Record<string, unknown>>(sql, after, prefix, `${prefix}~`, limit + 1);
    const users = this.#summaries(rows.slice(0, limit));
    return { users, next: rows.length > limit ? users[limit - 1].id : null };
  }

  /** Returns a user with a page of their contents, oldest first, or undefined if there is no such user. */
  user(
    id: string,
    { after = '', limit }: PageQuery,
  ): (UserSummary & { totals: ContentTotals[]; next: string | null }) | undefined {
    const [row] = this.#all<Record<string, unknown>>('SELECT * FROM USERS WHERE id = ?', id);
    if (row === undefined) return undefined;
    const [user] = this.#summaries([row]);
    const last = '(SELECT ifnull(max(number), 0) FROM SITE_CONTENTS WHERE sha1 = ?3)';
    const sql = `SELECT ?2 AS user, sha1, ${TOTALS} FROM ${TOTALS_WITH_SHA1}
      WHERE key BETWEEN (?1 << 32 | ${last}) + 1 AND (?1 << 32 | 0xffffffff) ORDER BY key LIMIT ?4`;
    const rows = this.#all<ContentTotals>(sql, row.number as number, id, after, limit + 1);
    return { ...user, totals: rows.slice(0, limit), next: rows.length > limit ? rows[limit - 1].sha1 : null };
  }

  /** Lists the contents whose factors are not both 1. */
  factors({ after = '', limit }: PageQuery): { contents: ContentFactors[]; next: string | null } {
    const sql = `SELECT sha1, upload_factor AS uploadFactor, download_factor AS downloadFactor FROM SITE_CONTENTS
      WHERE ${HAS_FACTORS} AND sha1 > ? ORDER BY sha1 LIMIT ?`;
    const rows = this.#all<ContentFactors>(sql, after, limit + 1);
    return { contents: rows.slice(0, limit), next: rows.length > limit ? rows[limit - 1].sha1 : null };
  }

  /** @throws {CursorError} */
  feed({ cursor = '0', limit }: FeedQuery): FeedPage {
    const parts = CURSOR.exec(cursor);
    if (parts === null) throw new CursorError('BAD_CURSOR', 'cursor is not one that the feed has returned');
    const { feedId } = readSite(this.#db);
    const [, id = feedId, position = '0'] = parts;
    if (id !== feedId) {
      throw new CursorError(
        'FOREIGN_CURSOR',
        'the cursor belongs to another cluster, or this one was restored from a backup; read the feed again without a cursor',
      );
    }
    const sql = `SELECT changed, id AS user, sha1, ${TOTALS} FROM ${TOTALS_WITH_SHA1} CROSS JOIN USERS ON USERS.number = key >> 32
      WHERE changed > ? ORDER BY changed LIMIT ?`;
    const rows = this.#all<ContentTotals & { changed: number }>(sql, Number(position), limit + 1);
    const page = rows.slice(0, limit);
    return {
      totals: page.map(({ changed: _, ...totals }) => totals),
      cursor: page.length === 0 ? cursor : `${feedId}-${page[page.length - 1].changed}`,
      hasMore: rows.length > limit,
    };
  }

  /** Closes the connection. Can be called twice. */
  close(): void {
    if (this.#db.isOpen) closeQuietly(this.#db);
  }

  #summaries(rows: readonly Record<string, unknown>[]): UserSummary[] {
    if (rows.length === 0) return [];
    const sums = this.#db.prepare(`SELECT ${SUMS} FROM TOTALS WHERE ${OF_USER}`);
    return rows.map((row) => {
      const { keyHash, ...user } = userOf(row);
      return { ...user, hasPasskey: keyHash !== null, ...(sums.get(row.number as number) as unknown as Totals) };
    });
  }

  #all<Row>(sql: string, ...values: (string | number)[]): Row[] {
    if (!hasPrivateTables(this.#db)) return [];
    return this.#db
      .prepare(sql)
      .all(...values)
      .map((row) => ({ ...row }) as Row);
  }
}
