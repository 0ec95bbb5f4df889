import type { DatabaseSync, SQLInputValue } from 'node:sqlite';
import {
  type CatalogueEntry,
  type CatalogueQuery,
  type CatalogueSort,
  type DayDownloads,
  type DownloadsQuery,
  dayOf,
  RECENT_DAYS,
  type StoredTorrent,
  type TorrentChange,
} from '../../base/catalogue.ts';
import { ADMISSION_DENY, ADMISSION_OPEN } from '../../base/log/operations.ts';
import { query } from '../sql/statement.ts';
import { hasPrivateTables } from '../users/private-tables.ts';
import { folded, hasCatalogueTables } from './catalogue-tables.ts';

const RECENT = `(SELECT total(DOWNLOADS.downloads) FROM DOWNLOADS WHERE DOWNLOADS.sha1 = TORRENT.sha1 AND day > :before)`;
const SORT_KEYS: Record<CatalogueSort, string> = {
  publishedAt: 'published_at',
  name: 'folded',
  size: 'size',
  downloads: 'downloads',
  recentDownloads: RECENT,
};
const STATES: Record<CatalogueQuery['state'], string> = {
  published: 'retired_at IS NULL',
  retired: 'retired_at IS NOT NULL',
  all: '1',
};
/** Further words of a search are ignored. */
const MAX_WORDS = 8;
const SHORTEST_HASH = 8;

/** Reads the catalogue. The caller opens a transaction around each call. */
export class CatalogueReader {
  readonly #db: DatabaseSync;

  constructor(db: DatabaseSync) {
    this.#db = db;
  }

  list(wanted: CatalogueQuery): { entries: CatalogueEntry[]; total: number } {
    const { state, isServed, name, sort, order, offset, limit } = wanted;
    const conditions = [STATES[state], ...(isServed ? this.#served() : [])];
    const values: Record<string, SQLInputValue> = { offset, limit, before: beforeRecent() };
    if (name !== undefined) {
      conditions.push('name = :name');
      values.name = name;
    }
    const words = folded(wanted.search ?? '').match(/\S+/g) ?? [];
    for (const [number, word] of words.slice(0, MAX_WORDS).entries()) {
      // A short word such as "2027" or "cd" would also be the start of some info hashes.
      const ofHash = `length(:word${number}) >= ${SHORTEST_HASH} AND instr(sha1, :word${number}) = 1`;
      conditions.push(`(instr(folded, :word${number}) OR ${ofHash})`);
      values[`word${number}`] = word;
    }
    const matching = `FROM TORRENT WHERE ${conditions.join(' AND ')}`;
    const ordered = `ORDER BY ${SORT_KEYS[sort]} ${order}, sha1 ${order} LIMIT :limit OFFSET :offset`;
    const page = this.#all<{ sha1: string }>(`SELECT sha1 ${matching} ${ordered}`, values);
    const isAll = offset === 0 && page.length < limit;
    const [{ total }] = isAll ? [{ total: page.length }] : this.#count(matching, values);
    return { entries: this.entries(page.map(({ sha1 }) => sha1)), total };
  }

  /** Returns those that were ever published, in the same order. */
  entries(sha1s: readonly string[]): CatalogueEntry[] {
    const rows = this.#all<Omit<CatalogueEntry, keyof StoredTorrent> & { record: string }>(
      `SELECT record, published_at AS publishedAt, retired_at AS retiredAt, downloads, ${RECENT} AS recentDownloads
       FROM json_each(:sha1s) AS wanted CROSS JOIN TORRENT ON sha1 = wanted.value`,
      { sha1s: JSON.stringify(sha1s), before: beforeRecent() },
    );
    return rows.map(({ record, ...rest }) => ({ ...JSON.parse(record), ...rest }));
  }

  /** Returns a part of a torrent file, unless the torrent is retired or blocked. */
  part(sha1: string, at: number): { torrent: StoredTorrent; bytes: Uint8Array } | undefined {
    const conditions = ['sha1 = :sha1', 'at = :at', ...this.#served()];
    const sql = `SELECT record, bytes FROM TORRENT JOIN TORRENT_PART USING (sha1) WHERE ${conditions.join(' AND ')}`;
    const [row] = this.#all<{ record: string; bytes: Uint8Array }>(sql, { sha1, at });
    return row && { torrent: JSON.parse(row.record), bytes: row.bytes };
  }

  changes(afterRevision: number, limit: number): TorrentChange[] {
    const sql = 'SELECT sha1, revision, retired_at FROM TORRENT WHERE revision > :after ORDER BY revision LIMIT :limit';
    const rows = this.#all<TorrentChange & { retired_at: number | null }>(sql, { after: afterRevision, limit });
    return rows.map(({ sha1, revision, retired_at }) => ({ sha1, revision, isRetired: retired_at !== null }));
  }

  downloads({ sha1, from = 0, to = Number.MAX_SAFE_INTEGER, after, limit }: DownloadsQuery): DayDownloads[] {
    return this.#all<DayDownloads>(
      `SELECT sha1, name, day, DOWNLOADS.downloads FROM DOWNLOADS CROSS JOIN TORRENT USING (sha1)
       WHERE (sha1, day) > (:afterSha1, :afterDay) AND day BETWEEN :from AND :to ${sha1 ? 'AND sha1 = :sha1' : ''}
       ORDER BY sha1, day LIMIT :limit`,
      { sha1: sha1 ?? null, from, to, afterSha1: after?.sha1 ?? '', afterDay: after?.day ?? 0, limit },
    );
  }

  #count(matching: string, values: Record<string, SQLInputValue>): { total: number }[] {
    const rows = this.#all<{ total: number }>(`SELECT count(*) AS total ${matching}`, values);
    return rows.length > 0 ? rows : [{ total: 0 }];
  }

  /** Returns the conditions under which `ContentAdmission.blocks` is false. */
  #served(): string[] {
    const denied = `SELECT 1 FROM ADMISSION WHERE list = ${ADMISSION_DENY} AND ADMISSION.sha1 = TORRENT.sha1`;
    const removed = 'SELECT 1 FROM SITE_CONTENTS WHERE SITE_CONTENTS.sha1 = TORRENT.sha1 AND removal_reason NOTNULL';
    const mode = query(this.#db, 'SELECT admission_mode FROM META').get()!.admission_mode;
    const refusals = [...(mode === ADMISSION_OPEN ? [] : [denied]), ...(hasPrivateTables(this.#db) ? [removed] : [])];
    return refusals.map((refusal) => `NOT EXISTS (${refusal})`);
  }

  #all<Row>(sql: string, values: Record<string, SQLInputValue>): Row[] {
    if (!hasCatalogueTables(this.#db)) return [];
    const statement = query(this.#db, sql);
    statement.setAllowUnknownNamedParameters(true);
    return statement.all(values) as Row[];
  }
}

function beforeRecent(): number {
  return dayOf(Date.now()) - RECENT_DAYS;
}
