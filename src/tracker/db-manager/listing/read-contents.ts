import type { DatabaseSync } from 'node:sqlite';
import { setImmediate as turn } from 'node:timers/promises';
import { preparePages } from '../tables/select-contents.ts';
import { type ContentRow, ContentsIndex } from './contents-index.ts';

/** Contents to read in one transaction. A longer one would delay the writer's checkpoints, and the answers meanwhile. */
const CONTENTS_AT_ONCE = 2_000;

/**
 * Builds an index of all contents in the tables, each in its newest version. The tables change meanwhile, so each content is read at
 * a different moment.
 * @param index an empty one. It can be queried while it is filled
 * @throws {TooManyContentsError}
 */
export async function readContents(db: DatabaseSync, index = new ContentsIndex()): Promise<ContentsIndex> {
  const contents = preparePages(db, true);
  for (let after = ''; ; await turn()) {
    db.exec('BEGIN');
    try {
      const rows = contents(after, CONTENTS_AT_ONCE) as ContentRow[];
      if (rows.length === 0) return index;
      for (const row of rows) index.add(row);
      after = rows[rows.length - 1][0];
    } finally {
      db.exec('COMMIT');
    }
  }
}
