import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { temporaryFolder } from '../src/runtime/testing/storage-faults.ts';
import { TABLES_FORMAT } from '../src/tracker/db-manager/tables/schema.ts';
import { type Copy, readDatabaseCopy, readFileCopy, requireEqual } from './compare.ts';

test('files that differ in one byte fail the comparison', () => {
  requireEqual('the files', [file('abc'), file('abc')]);
  assert.throws(() => requireEqual('the files', [file('abc'), file('abd')]), /the files differ/);
});

for (const change of [
  'UPDATE PEER_INFO SET port = 6882',
  'UPDATE CONTENTS SET last_seen = 6',
  'UPDATE SWARM SET completed = 2',
  'DELETE FROM CONTENTS',
]) {
  test(`any of three databases fails the comparison after ${change}`, () => {
    const equal = [database(), database(), database()];
    requireEqual('the databases', equal);
    const changed = database(change);
    for (const i of equal.keys()) {
      assert.throws(() => requireEqual('the databases', equal.with(i, changed)), /the databases differ/);
    }
  });
}

function file(text: string): Copy {
  const path = join(temporaryFolder(), 'file');
  writeFileSync(path, text);
  return readFileCopy('file', path);
}

function database(change = ''): Copy {
  const path = join(temporaryFolder(), 'tracker.db');
  using tables = new DatabaseSync(path);
  tables.exec(`PRAGMA synchronous = OFF;
    ${TABLES_FORMAT.schema}
    INSERT INTO PEER_INFO VALUES (1, '127.0.0.1', 6881, 1);
    INSERT INTO CONTENTS VALUES ('a', 1, 0, 5);
    INSERT INTO SWARM VALUES ('a', 'sample.bin', 3, 1);
    ${change}`);
  return readDatabaseCopy('tracker', path);
}
