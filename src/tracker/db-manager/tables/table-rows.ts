// Reads PEER_INFO and CONTENTS unchanged. A page is a range of the primary key, and nothing is counted, so the size of a table does not matter.

import type { DatabaseSync } from 'node:sqlite';
import { readMeta } from './table-loader.ts';

export type TableName = 'PEER_INFO' | 'CONTENTS';

export interface RowsQuery {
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
  /** The last log entry in the file. */
  readonly appliedIndex: bigint;
}

/** The first columns are the primary key. `start` is a key before all rows. */
export const ROW_QUERIES: Record<TableName, { sql: string; start: readonly string[] }> = {
  PEER_INFO: {
    sql: 'SELECT * FROM PEER_INFO WHERE id > ? ORDER BY id LIMIT ?',
    start: ['-1'],
  },
  CONTENTS: {
    sql: 'SELECT * FROM CONTENTS WHERE (sha1, peer_id) > (?, ?) ORDER BY sha1, peer_id LIMIT ?',
    start: ['', '-1'],
  },
};

export function readRows(db: DatabaseSync, table: TableName, { after, limit }: RowsQuery): RowsPage {
  const { sql, start } = ROW_QUERIES[table];
  const select = db.prepare(sql);
  select.setReadBigInts(true);
  const found = select.all(...(after?.split(':') ?? start), limit + 1);
  const rows = found.slice(0, limit).map((row) => Object.values(row).map(String));
  return {
    columns: select.columns().map(({ name }) => name),
    rows,
    next: found.length > limit ? rows[limit - 1].slice(0, start.length).join(':') : null,
    appliedIndex: readMeta(db).appliedIndex,
  };
}
