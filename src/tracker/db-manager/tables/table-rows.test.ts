import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { FIRST_IPV6_ID } from './peer-id.ts';
import { TABLES_FORMAT } from './schema.ts';
import { MAX_COUNTED_ROWS, readRows, rowStatements } from './table-rows.ts';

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
      for (const page of pages) assert.equal(page.total, rows.length);
      assert.equal(pages.length, Math.ceil(rows.length / limit));
    }
  });

  test(`a page of ${table} is found by the whole primary key, without a scan or a sort`, () => {
    const plan = db.prepare(`EXPLAIN QUERY PLAN ${rowStatements(table, {}).page}`).all();
    assert.equal(plan.length, 1);
    assert.match(plan[0].detail, /^SEARCH .* PRIMARY KEY \((rowid|\(sha1,peer_id\))>/);
  });
}

test('a filter selects the rows of a content or a peer in both tables, on pages of any size', () => {
  const db = new DatabaseSync(':memory:');
  const [digits, mixed, letters] = SHA1S;
  const large = IDS[4];
  db.exec(`${TABLES_FORMAT.schema}
    INSERT INTO PEER_INFO VALUES (1, '192.0.2.1', 80, 2), (2, '192.0.2.1', 81, 1), (${large}, '::1', 80, 2);
    INSERT INTO CONTENTS VALUES ('${digits}', 1, 0, 0), ('${mixed}', 1, 0, 0), ('${mixed}', 2, 0, 0),
      ('${mixed}', ${large}, 0, 0), ('${letters}', ${large}, 0, 0)`);
  const keysOf = (table, filter, limit) => {
    const pages = [readRows(db, table, { ...filter, limit })];
    while (pages.at(-1).next !== null) pages.push(readRows(db, table, { ...filter, limit, after: pages.at(-1).next }));
    const rows = pages.flatMap((page) => page.rows);
    for (const { total } of pages) assert.equal(total, rows.length);
    return rows.map(([first, second]) => (table === 'CONTENTS' ? `${first[0]}:${second}` : first)).join(' ');
  };
  for (const [filter, peers, contents] of [
    [{ sha1: digits }, '1', '0:1'],
    [{ sha1: '12e3' }, `1 2 ${large}`, `1:1 1:2 1:${large}`],
    [{ sha1: 'f' }, large, `f:${large}`],
    [{ sha1: '12e4' }, '', ''],
    [{ id: large }, large, `1:${large} f:${large}`],
    [{ id: IDS[5] }, '', ''],
    [{ host: '192.0.2.1' }, '1 2', '0:1 1:1 1:2'],
    [{ host: '192.0.2.1', port: 81 }, '2', '1:2'],
  ]) {
    for (const limit of [1, 2, 10]) {
      assert.deepEqual([keysOf('PEER_INFO', filter, limit), keysOf('CONTENTS', filter, limit)], [peers, contents]);
    }
  }
});

test('the rows of a content are found without a scan', () => {
  const db = new DatabaseSync(':memory:');
  db.exec(TABLES_FORMAT.schema);
  for (const table of Object.keys(ROWS)) {
    const { page, count } = rowStatements(table, { sha1: 'ab' });
    const steps = [page, count].flatMap((sql) => db.prepare(`EXPLAIN QUERY PLAN ${sql}`).all());
    for (const { detail } of steps) assert.doesNotMatch(detail, /SCAN (CONTENTS|PEER_INFO)/);
  }
});

test('counting stops at its limit', () => {
  const db = new DatabaseSync(':memory:');
  db.exec(`${TABLES_FORMAT.schema}
    WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids LIMIT ${MAX_COUNTED_ROWS})
    INSERT INTO PEER_INFO SELECT id, '::1', 1, 1 FROM ids`);
  assert.equal(readRows(db, 'PEER_INFO', { limit: 1 }).total, MAX_COUNTED_ROWS);
  db.exec(`INSERT INTO PEER_INFO VALUES (0, '::1', 1, 1)`);
  assert.equal(readRows(db, 'PEER_INFO', { limit: 1 }).total, null);
});
