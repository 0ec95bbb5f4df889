import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { FIRST_IPV6_ID } from './peer-id.ts';
import { TABLES_FORMAT } from './schema.ts';
import { ROW_QUERIES, readRows } from './table-rows.ts';

/** As text, these IDs would sort differently. As floats, the last ones would be equal. */
const IDS = [0n, 9n, 10n, FIRST_IPV6_ID + 1n, FIRST_IPV6_ID + 2n, FIRST_IPV6_ID + 3n].map(String);
const SHA1S = ['0'.repeat(40), '12e3'.padEnd(40, '0'), 'f'.repeat(40)];
const ROWS = {
  PEER_INFO: IDS.map((id) => [id, '::1', '1', '3']),
  CONTENTS: SHA1S.flatMap((sha1) => IDS.map((id) => [sha1, id, '0', '5'])),
};

for (const [table, rows] of Object.entries(ROWS)) {
  const db = new DatabaseSync(':memory:');
  db.exec(TABLES_FORMAT.schema);
  const insert = db.prepare(`INSERT INTO ${table} VALUES (?, ?, ?, ?)`);
  insert.setReadBigInts(true);
  for (const row of rows) insert.run(...row);

  test(`pages of any size have each row of ${table} once, with all its digits`, () => {
    for (const limit of [1, 2, 5, rows.length, 100]) {
      const pages = [readRows(db, table, { limit })];
      while (pages.at(-1).next !== null) pages.push(readRows(db, table, { limit, after: pages.at(-1).next }));
      assert.deepEqual(
        pages.flatMap((page) => page.rows),
        rows,
      );
      assert.equal(pages.length, Math.ceil(rows.length / limit));
    }
  });

  test(`a page of ${table} is found by the whole primary key, without a scan or a sort`, () => {
    const { sql, start } = ROW_QUERIES[table];
    const plan = db.prepare(`EXPLAIN QUERY PLAN ${sql}`).all(...start, 1);
    assert.equal(plan.length, 1);
    assert.match(plan[0].detail, /^SEARCH .* PRIMARY KEY \((rowid|\(sha1,peer_id\))>/);
  });
}
