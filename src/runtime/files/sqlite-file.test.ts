import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Worker } from 'node:worker_threads';
import { temporaryFolder } from '../testing/storage-faults.ts';
import { openSqliteFile, openSqliteReader, requireLevel, type SqliteFormat } from './sqlite-file.ts';

const FIRST: SqliteFormat = {
  what: 'the notebook',
  applicationId: 0x7e57,
  version: 1,
  pragmas: '',
  schema: 'CREATE TABLE NOTE (text TEXT NOT NULL);',
};
const SECOND: SqliteFormat = { ...FIRST, migrations: ["ALTER TABLE NOTE ADD COLUMN author TEXT NOT NULL DEFAULT '?'"] };
const THIRD: SqliteFormat = {
  ...FIRST,
  migrations: [...SECOND.migrations!, "CREATE TABLE AUTHOR (name TEXT); UPDATE NOTE SET author = 'Ada'"],
};

describe('formats of SQLite files', () => {
  it('upgrades a file of any earlier release and keeps its rows', () => {
    for (const release of [FIRST, SECOND]) {
      const path = join(temporaryFolder(), 'notes.db');
      const old = openSqliteFile(path, release);
      old.exec("INSERT INTO NOTE (text) VALUES ('kept')");
      old.close();
      const db = openSqliteFile(path, THIRD);
      assert.deepEqual({ ...db.prepare('SELECT text, author FROM NOTE').get() }, { text: 'kept', author: 'Ada' });
      db.close();
      openSqliteReader(path, THIRD).close();
    }
  });

  it("makes commits pass the drive's cache, which macOS does only on request", () => {
    using db = openSqliteFile(join(temporaryFolder(), 'notes.db'), FIRST);
    assert.equal(db.prepare('PRAGMA fullfsync').get()!.fullfsync, 1);
  });

  it('gives a new file the newest format', () => {
    const path = join(temporaryFolder(), 'notes.db');
    const db = openSqliteFile(path, THIRD);
    assert.equal(db.prepare('PRAGMA user_version').get()!.user_version, 3);
    db.exec("INSERT INTO AUTHOR VALUES ('Ada')");
    db.close();
  });

  it('waits for another connection that is creating the same file', async () => {
    const path = join(temporaryFolder(), 'notes.db');
    const other = new Worker(
      `const db = new (require('node:sqlite').DatabaseSync)(${JSON.stringify(path)});
      db.exec('BEGIN IMMEDIATE');
      require('node:worker_threads').parentPort.postMessage('locked');
      setTimeout(() => db.close(), 200);`,
      { eval: true },
    );
    await once(other, 'message');
    using db = openSqliteFile(path, { ...FIRST, pragmas: 'PRAGMA busy_timeout = 60000' });
    assert.equal(db.prepare('PRAGMA journal_mode').get()!.journal_mode, 'wal');
  });

  it('does not change a file of a later release and says what to do', () => {
    const path = join(temporaryFolder(), 'notes.db');
    openSqliteFile(path, THIRD).close();
    const before = readFileSync(path);
    assert.throws(() => openSqliteFile(path, SECOND), { code: 'NEWER_VERSION', message: /format 3 .*upgrade/ });
    assert.deepEqual(readFileSync(path), before);
  });

  it('rolls back a migration that fails halfway', () => {
    const path = join(temporaryFolder(), 'notes.db');
    openSqliteFile(path, FIRST).close();
    const broken = { ...FIRST, migrations: ['CREATE TABLE HALF (x)', 'INSERT INTO MISSING VALUES (1)'] };
    assert.throws(() => openSqliteFile(path, broken), { code: 'STORAGE_FAILED' });
    const db = openSqliteFile(path, FIRST);
    assert.equal(db.prepare("SELECT count(*) AS n FROM sqlite_schema WHERE name = 'HALF'").get()!.n, 0);
    db.close();
  });

  it('keeps programs below the required feature level from opening a file, whatever its version', () => {
    const path = join(temporaryFolder(), 'notes.db');
    const db = openSqliteFile(path, { ...FIRST, level: 3 });
    requireLevel(db, 3);
    requireLevel(db, 2);
    db.close();
    const before = readFileSync(path);
    for (const format of [FIRST, { ...THIRD, level: 2 }]) {
      assert.throws(() => openSqliteFile(path, format), { code: 'NEWER_VERSION', message: /feature level 3.*upgrade/ });
    }
    assert.deepEqual(readFileSync(path), before);
    openSqliteFile(path, { ...THIRD, level: 3 }).close();
    assert.throws(() => openSqliteFile(path, THIRD), { message: /feature level 3/ });
    assert.throws(() => openSqliteFile(path, { ...FIRST, level: 3 }), { message: /format 3/ });
  });

  it('refuses to read a file that has not been upgraded', () => {
    const path = join(temporaryFolder(), 'notes.db');
    openSqliteFile(path, FIRST).close();
    assert.throws(() => openSqliteReader(path, SECOND), { code: 'OLDER_VERSION' });
  });
});
