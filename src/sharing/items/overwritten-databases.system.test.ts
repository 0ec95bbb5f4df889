import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { databaseGuard } from '../../peer/disk/databases/overwritten-databases.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { TestSite } from '../urls/testing/test-site.ts';
import { UrlUser } from '../urls/testing/url-user.ts';

const rows = (table, count) => `INSERT INTO ${table} VALUES (randomblob(3000));`.repeat(count);

function create(path, table, mode = 'WAL') {
  mkdirSync(dirname(path), { recursive: true });
  using database = new DatabaseSync(path);
  database.exec(`PRAGMA journal_mode = ${mode}; CREATE TABLE ${table} (x); ${rows(table, 3)}`);
}

function count(path, table) {
  using database = new DatabaseSync(path);
  assert.equal(database.prepare('PRAGMA integrity_check').get().integrity_check, 'ok');
  return database.prepare(`SELECT count(*) AS n FROM ${table}`).get().n;
}

/** Leaves the files as a crash after these statements would. */
function crash(path, statements) {
  const saved = temporaryFolder();
  const database = new DatabaseSync(path);
  database.exec(statements);
  cpSync(dirname(path), saved, { recursive: true });
  database.close();
  cpSync(saved, dirname(path), { recursive: true });
}

function connect(path, statements) {
  const database = new DatabaseSync(path);
  database.exec(statements);
  return database;
}

/** Each returns a user, the address of `source`, and the path that it gets. */
const SOURCES = {
  async 'a peer'(t, source) {
    const user = await UrlUser.open(t, 'downloads', { localDiscovery: true });
    const teacher = await user.room.open('teacher', 'nothing');
    const { sha1 } = await teacher.share(dirname(source));
    return { user, address: sha1, path: user.path('lesson/shop.db') };
  },
  async 'a URL'(t, source) {
    const site = await TestSite.start(t, { bytes: readFileSync(source) });
    const user = await UrlUser.open(t);
    return { user, address: site.url('shop.db'), path: user.path('shop.db') };
  },
};

/** The last column has the rows that the old database must keep. */
const PROGRAMS = [
  ['has only connected', 'WAL', connect, '', 3],
  ['has read', 'WAL', connect, 'SELECT * FROM answers', 3],
  ['has written', 'WAL', connect, rows('answers', 2), 5],
  ['is in a transaction', 'DELETE', connect, `BEGIN; ${rows('answers', 2)}`, 3],
  ['has crashed after a commit', 'WAL', crash, rows('answers', 2), 5],
  ['has crashed in a transaction', 'DELETE', crash, `PRAGMA cache_size = 1; BEGIN; ${rows('answers', 50)}`, 3],
];

for (const [from, offer] of Object.entries(SOURCES)) {
  for (const [state, mode, use, statements, kept] of PROGRAMS) {
    test(`a download from ${from} overwrites no database whose program ${state}`, async (t) => {
      const source = join(temporaryFolder(), 'lesson/shop.db');
      create(source, 'tasks', mode);
      const { user, address, path } = await offer(t, source);
      create(path, 'answers', mode);
      const connection = use(path, statements);
      assert.equal((await user.failure(address, { overwrite: true })).reasonCode, 'DATABASE_OPEN');
      connection?.close();
      assert.equal(count(path, 'answers'), kept);
      await user.restart();
      assert.equal((await user.get(address, { overwrite: true })).downloaded, 0);
      assert.equal(count(path, 'tasks'), 3);
    });
  }
}

for (const [state, mode, use, statements, kept] of PROGRAMS.filter(([, , use]) => use === connect)) {
  test(`a database whose program ${state} gets no log of the download either`, async (t) => {
    const source = join(temporaryFolder(), 'lesson/shop.db');
    create(source, 'tasks');
    crash(source, rows('tasks', 1));
    const { user, address, path } = await SOURCES['a peer'](t, source);
    create(path, 'answers', mode);
    const connection = use(path, statements);
    const files = () =>
      ['', '-wal', '-shm', '-journal'].map((end) => statSync(path + end, { throwIfNoEntry: false })?.ino);
    const before = files();
    assert.equal((await user.failure(address, { overwrite: true })).reasonCode, 'DATABASE_OPEN');
    assert.deepEqual(files(), before);
    connection.close();
    assert.equal(count(path, 'answers'), kept);
    await user.restart();
    await user.get(address, { overwrite: true });
    assert.equal(count(path, 'tasks'), 4);
  });
}

test('a log that is overwritten too is no obstacle, and neither is a file that only has the name of one', async (t) => {
  const source = join(temporaryFolder(), 'lesson/shop.db');
  create(source, 'tasks');
  crash(source, rows('tasks', 1));
  writeFileSync(join(dirname(source), 'travel'), 'new');
  const { user, address, path } = await SOURCES['a peer'](t, source);
  create(path, 'answers');
  crash(path, rows('answers', 2));
  for (const name of ['travel', 'travel-journal']) writeFileSync(join(dirname(path), name), 'mine');
  await using _editor = await open(join(dirname(path), 'travel-journal'), 'r+');
  await user.get(address, { overwrite: true });
  assert.equal(count(path, 'tasks'), 4);
  assert.equal(readFileSync(join(dirname(path), 'travel'), 'utf8'), 'new');
});

test('a downloaded log is no obstacle while this peer reads it for others', async () => {
  const path = join(temporaryFolder(), 'shop.db');
  create(path, 'tasks');
  crash(path, rows('tasks', 1));
  const requireReplaceable = await databaseGuard(() => true);
  await using _upload = await open(`${path}-wal`, 'r');
  assert.doesNotThrow(() => requireReplaceable(path, path));
  await using _writer = await open(`${path}-wal`, 'r+');
  assert.throws(() => requireReplaceable(path, path), { code: 'DATABASE_OPEN' });
});
