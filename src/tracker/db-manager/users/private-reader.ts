import type { DatabaseSync } from 'node:sqlite';
import { closeQuietly } from '../../../runtime/files/sqlite-file.ts';
import type {
  ContentTotals,
  Presence,
  PresentClient,
  Site,
  SiteContent,
  UserSummary,
} from '../../base/user-records.ts';
import { cursorAt, positionOf } from './feed-cursor.ts';
import { type PairRow, presenceOf } from './presence-rows.ts';
import {
  HAS_FACTORS,
  HAS_NOTES,
  hasPrivateTables,
  OF_USER,
  PRESENT_TOTALS,
  readSite,
  TOTALS_WITH_SHA1,
  userOf,
} from './private-tables.ts';

/** A page of a list in the order of its keys. */
export interface PageQuery {
  /** `next` of the previous page. */
  readonly after?: string | undefined;
  readonly limit: number;
  /** For `PrivateApi.ask`: the answer may lack the latest announces, and has `ageMs`. */
  readonly stale?: boolean | undefined;
}

export interface UsersQuery extends PageQuery {
  /** Only users whose IDs begin with this. */
  readonly prefix?: string | undefined;
}

export interface ListedContent extends SiteContent {
  /** Only a removed content has one. It may be empty. */
  readonly removalReason?: string;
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

/** A page has all clients of up to `limit` pairs of user and content. */
export interface ClientsPage {
  readonly clients: PresentClient[];
  readonly next: string | null;
}

export interface ClientsFeedPage {
  /**
   * Users who were removed with all their clients. Apply this first: a user with the same ID may have been added since.
   */
  readonly removedUsers: string[];
  /** The pairs whose clients may have changed since the cursor, each with all that are present now. */
  readonly pairs: Presence[];
  readonly cursor: string;
  readonly hasMore: boolean;
}

/** The fields of `ContentTotals` but the pair. */
const TOTALS = `uploaded, downloaded, round(credited_upload) AS creditedUpload, round(credited_download) AS creditedDownload,
  seeding_seconds AS seedingSeconds, completions,
  implausible_upload AS implausibleUpload, implausible_download AS implausibleDownload,
  own_upload_factor AS uploadFactor, own_download_factor AS downloadFactor`;
const sumOf = (value: string) => `min(total(${value}), ${Number.MAX_SAFE_INTEGER})`;
const SUMS = `${sumOf('uploaded')} AS uploaded, ${sumOf('downloaded')} AS downloaded,
  ${sumOf('round(credited_upload)')} AS creditedUpload, ${sumOf('round(credited_download)')} AS creditedDownload,
  ${sumOf('seeding_seconds')} AS seedingSeconds, ${sumOf('completions')} AS completions,
  ${sumOf('implausible_upload')} AS implausibleUpload, ${sumOf('implausible_download')} AS implausibleDownload`;

const TOTALS_WITH_USER = `${TOTALS_WITH_SHA1} CROSS JOIN USERS ON USERS.number = key >> 32`;
/** The rows of the user whose number is ?1 that come after the content whose sha1 is ?2. */
const OF_USER_AFTER = `key BETWEEN (?1 << 32 | (SELECT ifnull(max(number), 0) FROM SITE_CONTENTS WHERE sha1 = ?2)) + 1
  AND (?1 << 32 | 0xffffffff)`;

/**
 * Reads the tables of a private tracker for the API. Use it on the thread that writes them, so that each result is
 * consistent.
 */
export class PrivateReader {
  readonly #db: DatabaseSync;

  constructor(db: DatabaseSync) {
    this.#db = db;
  }

  site(): Site & { readonly users: number } {
    const { feedId: _, operations: __, gap: ___, ...site } = readSite(this.#db);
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
    const sql = `SELECT ?3 AS user, sha1, ${TOTALS} FROM ${TOTALS_WITH_SHA1} WHERE ${OF_USER_AFTER} ORDER BY key LIMIT ?4`;
    const rows = this.#all<ContentTotals>(sql, row.number as number, after, id, limit + 1);
    return { ...user, totals: rows.slice(0, limit), next: rows.length > limit ? rows[limit - 1].sha1 : null };
  }

  /** Lists the contents whose factors are not both 1, that have a second hash, or that are removed. */
  factors({ after = '', limit }: PageQuery): { contents: ListedContent[]; next: string | null } {
    const select = `SELECT sha1, upload_factor AS uploadFactor, download_factor AS downloadFactor,
      second_hash AS secondHash, removal_reason AS reason FROM SITE_CONTENTS`;
    // By itself, SQLite would visit all contents.
    const noted = `UNION ALL ${select} INDEXED BY WITH_NOTES WHERE ${HAS_NOTES} AND NOT ${HAS_FACTORS} AND sha1 > ?1`;
    const sql = `${select} INDEXED BY WITH_FACTORS WHERE ${HAS_FACTORS} AND sha1 > ?1 ${noted} ORDER BY sha1 LIMIT ?2`;
    const rows = this.#all<SiteContent & { reason: string | null }>(sql, after, limit + 1);
    const contents = rows
      .slice(0, limit)
      .map(({ reason, ...content }) => (reason === null ? content : { ...content, removalReason: reason }));
    return { contents, next: rows.length > limit ? rows[limit - 1].sha1 : null };
  }

  /** @throws {CursorError} */
  feed({ cursor = '0', limit }: FeedQuery): FeedPage {
    const { feedId } = readSite(this.#db);
    const position = positionOf(cursor, feedId);
    const sql = `SELECT changed, id AS user, sha1, ${TOTALS} FROM ${TOTALS_WITH_USER} WHERE changed > ? ORDER BY changed LIMIT ?`;
    const rows = this.#all<ContentTotals & { changed: number }>(sql, position, limit + 1);
    const page = rows.slice(0, limit);
    return {
      totals: page.map(({ changed: _, ...totals }) => totals),
      cursor: cursorAt(page.at(-1)?.changed ?? position, feedId),
      hasMore: rows.length > limit,
    };
  }

  /**
   * Returns the present clients of a user, oldest content first, or undefined if there is no such user. `after` is a
   * sha1.
   */
  clientsOfUser(id: string, { after = '', limit }: PageQuery): ClientsPage | undefined {
    const [user] = this.#all<{ number: number }>('SELECT number FROM USERS WHERE id = ?', id);
    if (user === undefined) return undefined;
    const sql = `SELECT ?3 AS user, sha1, baselines FROM ${TOTALS_WITH_SHA1} WHERE ${OF_USER_AFTER}
      AND EXISTS (SELECT 1 FROM PRESENT WHERE place = ((key & 0xffffffff) << 32 | ?1)) ORDER BY key LIMIT ?4`;
    const rows = this.#all<PairRow>(sql, user.number, after, id, limit + 1);
    return clientsPage(rows, limit, ({ sha1 }) => sha1);
  }

  /**
   * Returns the present clients of a content by either of its hashes, oldest user first. `after` is a decimal number.
   */
  clientsOfContent(sha1: string, { after = '0', limit }: PageQuery): ClientsPage {
    const numberBy = (column: string) => `(SELECT number FROM SITE_CONTENTS WHERE ${column} = ?1)`;
    const content = `ifnull(${numberBy('second_hash')}, ${numberBy('sha1')}) << 32`;
    const sql = `SELECT id AS user, USERS.number, sha1, baselines FROM ${PRESENT_TOTALS}
      CROSS JOIN USERS ON USERS.number = key >> 32 CROSS JOIN SITE_CONTENTS ON SITE_CONTENTS.number = key & 0xffffffff
      WHERE place BETWEEN (${content} | ?2) + 1 AND (${content} | 0xffffffff) ORDER BY place LIMIT ?3`;
    const rows = this.#all<PairRow & { number: number }>(sql, sha1, Number(after), limit + 1);
    return clientsPage(rows, limit, ({ number }) => String(number));
  }

  /** @throws {CursorError} */
  clientsFeed({ cursor = '0', limit }: FeedQuery): ClientsFeedPage {
    const { feedId } = readSite(this.#db);
    const position = positionOf(cursor, feedId);
    const pairs = `id AS user, sha1, baselines FROM ${TOTALS_WITH_USER}`;
    const sql = `SELECT changed AS position, ${pairs} WHERE changed > ?1 AND touched IS NULL
      UNION ALL SELECT touched, ${pairs} WHERE touched > ?1
      UNION ALL SELECT removed, id, NULL, NULL FROM REMOVED_USERS WHERE removed > ?1 ORDER BY 1 LIMIT ?2`;
    const rows = this.#all<PairRow & { position: number }>(sql, position, limit + 1);
    const page = rows.slice(0, limit);
    return {
      removedUsers: page.filter(({ sha1 }) => sha1 === null).map(({ user }) => user),
      pairs: page.filter(({ sha1 }) => sha1 !== null).map(presenceOf),
      cursor: cursorAt(page.at(-1)?.position ?? position, feedId),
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
      return { ...user, hasPasskey: keyHash !== null, ...sums.get(row.number as number) } as UserSummary;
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

function clientsPage<Row extends PairRow>(rows: Row[], limit: number, keyOf: (row: Row) => string): ClientsPage {
  const clients = rows.slice(0, limit).flatMap((row) => presenceOf(row).clients);
  return { clients, next: rows.length > limit ? keyOf(rows[limit - 1]) : null };
}
