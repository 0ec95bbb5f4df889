// Reads PEER_INFO and CONTENTS unchanged. A page is a range of the primary key, and counting has a limit, so the size of a table
// does not matter. But a filter for peers reads whole tables, because an index for it would double the cost of every row.

import type { DatabaseSync } from 'node:sqlite';
import { readMeta } from './table-loader.ts';

export type TableName = 'PEER_INFO' | 'CONTENTS';

/** The page *Tables* asks every few seconds, so counting must stay cheap. */
export const MAX_COUNTED_ROWS = 100_000;

/** Selects rows of CONTENTS, and their peers in PEER_INFO. All given parts must match. */
export interface RowsFilter {
  /** An info hash or its beginning, in lower case. */
  readonly sha1?: string | undefined;
  /** `PEER_INFO.id` */
  readonly id?: string | undefined;
  readonly host?: string | undefined;
  readonly port?: number | undefined;
}

export interface RowsQuery extends RowsFilter {
  /** `next` of the previous page. */
  readonly after?: string | undefined;
  readonly limit: number;
}

export interface RowsPage {
  readonly columns: string[];
  /** All values are text, because IDs have up to 62 bits. */
  readonly rows: string[][];
  /** The primary key of the last row, with a colon between its parts; null if no row follows. */
  readonly next: string | null;
  /** The matching rows on all pages; null if there are more than MAX_COUNTED_ROWS. */
  readonly total: number | null;
  /** The last log entry in the file. */
  readonly appliedIndex: bigint;
}

/** The first columns of a table are its primary key. `start` is a key before all rows. */
const KEYS: Record<TableName, { columns: string; after: string; start: readonly string[] }> = {
  PEER_INFO: { columns: 'id', after: 'id > ?', start: ['-1'] },
  CONTENTS: { columns: 'sha1, peer_id', after: '(sha1, peer_id) > (?, ?)', start: ['', '-1'] },
};

/** No hexadecimal digit sorts after g. */
const OF_CONTENT = `sha1 >= :sha1 AND sha1 < :sha1 || 'g'`;

/** The condition for each part of a filter. */
const CONDITIONS: Record<TableName, Record<keyof RowsFilter, string>> = {
  PEER_INFO: {
    sha1: `id IN (SELECT peer_id FROM CONTENTS WHERE ${OF_CONTENT})`,
    id: 'id = :id',
    host: 'host = :host',
    port: 'port = :port',
  },
  CONTENTS: {
    sha1: OF_CONTENT,
    id: 'peer_id = :id',
    host: 'peer_id IN (SELECT id FROM PEER_INFO WHERE host = :host)',
    port: '(SELECT port FROM PEER_INFO WHERE id = peer_id) = :port',
  },
};

export function readRows(db: DatabaseSync, table: TableName, query: RowsQuery): RowsPage {
  const { after, limit } = query;
  const { start } = KEYS[table];
  const { page, count, values } = rowStatements(table, query);
  const select = db.prepare(page);
  select.setReadBigInts(true);
  const found = select.all(values, ...(after?.split(':') ?? start), limit + 1);
  const rows = found.slice(0, limit).map((row) => Object.values(row).map(String));
  const isWhole = after === undefined && found.length <= limit;
  const total = isWhole ? rows.length : (db.prepare(count).get(values)!.total as number);
  return {
    columns: select.columns().map(({ name }) => name),
    rows,
    next: found.length > limit ? rows[limit - 1].slice(0, start.length).join(':') : null,
    total: total > MAX_COUNTED_ROWS ? null : total,
    appliedIndex: readMeta(db).appliedIndex,
  };
}

/** Returns the SQL for a page and for the total, and the values of their named parameters. */
export function rowStatements(table: TableName, filter: RowsFilter) {
  const { columns, after } = KEYS[table];
  const parts = (Object.keys(CONDITIONS[table]) as (keyof RowsFilter)[]).filter((part) => filter[part] !== undefined);
  const where = parts.map((part) => CONDITIONS[table][part]).join(' AND ') || 'TRUE';
  return {
    page: `SELECT * FROM ${table} WHERE ${where} AND ${after} ORDER BY ${columns} LIMIT ?`,
    count: `SELECT count(*) AS total FROM (SELECT 1 FROM ${table} WHERE ${where} LIMIT ${MAX_COUNTED_ROWS + 1})`,
    values: Object.fromEntries(parts.map((part) => [part, filter[part]!])),
  };
}
