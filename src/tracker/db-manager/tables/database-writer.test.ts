import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { BatchWriter, OP_ANNOUNCE } from '../../base/log/operations.ts';
import { completeTables } from '../migrations/complete-tables.ts';
import { DatabaseWriter } from './database-writer.ts';
import { TABLES_FORMAT } from './schema.ts';
import { fromHex, HASHES, PEERS } from './testing/test-tables.ts';

// database.system.test.ts compares the results with a model. These tests count the work.

function emptyTables(): DatabaseSync {
  const db = new DatabaseSync(':memory:');
  db.exec(TABLES_FORMAT.schema);
  completeTables(db);
  return db;
}

test('a peer is written once for all its contents, and not at all if it moves to others', () => {
  using db = emptyTables();
  db.exec('CREATE TABLE WRITES (id)');
  for (const event of ['INSERT', 'UPDATE', 'DELETE']) {
    db.exec(`CREATE TRIGGER ON_${event} AFTER ${event} ON PEER_INFO BEGIN INSERT INTO WRITES VALUES (1); END`);
  }
  const writer = new DatabaseWriter(db);
  const peers = PEERS.map(fromHex);
  /** Lets all peers take turns in leaving and joining contents. Returns the writes to PEER_INFO. */
  const move = (from: readonly string[], to: readonly string[]) => {
    const batch = new BatchWriter(1 << 16);
    for (const sha1 of from) {
      for (const peer of peers) batch.stop(Number(peer.length > 6), fromHex(sha1), 0, peer, 0);
    }
    for (const sha1 of to) {
      for (const peer of peers) batch.peer(OP_ANNOUNCE, Number(peer.length > 6), fromHex(sha1), 0, peer, 0, 1);
    }
    writer.apply([batch.take(0)]);
    const statement = db.prepare('DELETE FROM WRITES');
    statement.setReadBigInts(true);
    return Number(statement.run().changes);
  };
  const [first, second] = [HASHES.slice(0, 2), HASHES.slice(2, 4)];
  assert.equal(move([], first), peers.length);
  assert.equal(move(first, second), 0);
  assert.equal(move(second, []), peers.length);
  assert.equal(db.prepare('SELECT 1 FROM PEER_INFO').get(), undefined);
});

test('a new peer adds to no second index', () => {
  using db = emptyTables();
  assert.deepEqual(
    db.prepare(`SELECT name FROM sqlite_schema WHERE type = 'index' AND tbl_name <> 'SHARED'`).all(),
    [],
  );
});
