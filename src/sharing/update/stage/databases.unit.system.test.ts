import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, it } from 'node:test';
import { testManifest } from '../../../peer/base/manifest/testing/test-manifest.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { DiskSteps } from './testing/disk-steps.ts';
import { PIECE_LENGTH, TestPlace } from './testing/test-place.ts';

const rows = (table: string, count: number) =>
  `WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < ${count})
   INSERT INTO ${table} SELECT hex(randomblob(100)) FROM n`;
const lesson = (files: Record<string, Uint8Array | string>) =>
  testManifest(files, { name: 'lesson', pieceLength: PIECE_LENGTH });

/** Returns the files of a database with 10 tasks, then 110. While it stays open, the new rows are only in its log. */
function published(staysOpen: boolean) {
  const folder = temporaryFolder();
  let database = new DatabaseSync(join(folder, 'shop.db'));
  database.exec(
    'PRAGMA journal_mode = WAL; CREATE TABLE tasks (x); CREATE TABLE answers (x); PRAGMA wal_checkpoint(TRUNCATE)',
  );
  const versions = [10, 100].map((count) => {
    if (!database.isOpen) database = new DatabaseSync(join(folder, 'shop.db'));
    database.exec(rows('tasks', count));
    if (!staysOpen) database.close();
    return Object.fromEntries(fs.readdirSync(folder).map((name) => [name, fs.readFileSync(join(folder, name))]));
  });
  if (database.isOpen) database.close();
  return versions;
}

/** Returns for each database whether it is sound, its tasks and its answers. It opens only copies. */
function databasesIn(top: string) {
  const copy = temporaryFolder();
  fs.cpSync(top, copy, { recursive: true });
  const found = fs.globSync('*.db', { cwd: copy }).map((name) => {
    using database = new DatabaseSync(join(copy, name));
    const first = (sql: string) => Object.values(database.prepare(sql).get()!)[0];
    return [
      name,
      ['PRAGMA integrity_check', 'SELECT count(*) FROM tasks', 'SELECT count(*) FROM answers'].map(first).join(' '),
    ];
  });
  fs.rmSync(copy, { recursive: true });
  return Object.fromEntries(found);
}

function student({ top }: TestPlace) {
  const database = new DatabaseSync(join(top, 'shop.db'));
  database.exec(`PRAGMA synchronous = OFF; ${rows('answers', 50)}`);
  return database;
}

const BOTH = { 'shop.db': 'ok 110 0', 'shop (edited).db': 'ok 10 50' };

for (const staysOpen of [false, true]) {
  describe(`A database that is published ${staysOpen ? 'with' : 'without'} its log`, () => {
    const [first, second] = published(staysOpen);

    async function begin(onEdit = 'keep') {
      const place = new TestPlace(() => ({}));
      place.style = { onEdit };
      await place.update(lesson(first));
      place.suspects = [];
      return place;
    }

    it('is simply replaced if nobody has opened it', async () => {
      const place = await begin();
      await place.update(lesson(second));
      assert.deepEqual([databasesIn(place.top), place.kept], [{ 'shop.db': 'ok 110 0' }, []]);
      await place.revert();
      assert.deepEqual([databasesIn(place.top), place.kept], [{ 'shop.db': 'ok 10 0' }, []]);
    });

    for (const onEdit of ['keep', 'rename']) {
      for (const when of ['open', 'closed', 'opened in the last moment']) {
        it(`keeps the rows of a student who has it ${when}, ${onEdit === 'keep' ? 'followed' : 'updated'}`, async () => {
          const place = await begin(onEdit);
          let database = when === 'opened in the last moment' ? undefined : student(place);
          if (when === 'closed') database!.close();
          place.beforeSwitch = () => {
            database ??= student(place);
          };
          await place.update(lesson(second));
          assert.deepEqual(databasesIn(place.top), BOTH);
          assert.ok(place.kept.some(({ keptAs }) => keptAs === 'lesson/shop (edited).db'));
          if (when === 'closed') return;
          database!.exec(rows('answers', 5));
          database!.close();
          assert.deepEqual(databasesIn(place.top), { ...BOTH, 'shop (edited).db': 'ok 10 55' });
        });
      }
    }

    for (const isOpen of [true, false]) {
      it(`stays the student's, ${isOpen ? 'open' : 'closed'}, while only other files change`, async () => {
        const place = await begin();
        const database = student(place);
        if (!isOpen) database.close();
        for (const task of ['one', 'two']) await place.update(lesson({ ...first, task }));
        assert.deepEqual([databasesIn(place.top), place.kept], [{ 'shop.db': 'ok 10 50' }, []]);
        if (isOpen) database.close();
      });
    }

    it("keeps the student's rows if the publisher renames or removes it", async () => {
      const renamed = Object.fromEntries(Object.entries(first).map(([name, bytes]) => [`new-${name}`, bytes]));
      for (const next of [renamed, { task: 'one' }]) {
        const place = await begin();
        using _ = student(place);
        await place.update(lesson(next));
        const others = next === renamed ? { 'new-shop.db': 'ok 10 0' } : {};
        assert.deepEqual(databasesIn(place.top), { 'shop (edited).db': 'ok 10 50', ...others });
      }
    });

    for (const onEdit of ['keep', 'rename']) {
      it(`holds back every change under a connection without a statement, with ${onEdit}`, async () => {
        const place = await begin(onEdit);
        const names = fs.readdirSync(place.top);
        using database = new DatabaseSync(join(place.top, 'shop.db'));
        for (const next of [second, { 'new-shop.db': first['shop.db'] }, {}]) {
          await assert.rejects(place.update(lesson({ a: 'new', ...next })), { code: 'DATABASE_OPEN' });
        }
        assert.deepEqual(fs.readdirSync(place.top), names);
        database.exec(rows('answers', 50));
        await place.update(lesson(second));
        assert.deepEqual(databasesIn(place.top), BOTH);
        using _ = new DatabaseSync(join(place.top, 'shop.db'));
        await assert.rejects(place.revert(), { code: 'DATABASE_OPEN' });
      });
    }

    it('is not replaced under a connection that is made after a kill at any step', async (t) => {
      const disk = new DiskSteps(t);
      for (let [step, isHit] = [0, true]; isHit; step++) {
        const place = new TestPlace(() => disk.calls);
        await place.update(lesson(first));
        isHit = await disk.withMishap(step, 'kill', () => place.update(lesson(second)));
        const path = join(place.top, 'shop.db');
        using _ = new DatabaseSync(path);
        const { ino } = fs.statSync(path);
        await place.recover().catch(({ code }) => assert.equal(code, 'DATABASE_OPEN'));
        assert.equal(fs.statSync(path).ino, ino, `at step ${step}`);
        fs.rmSync(place.place.folder, { recursive: true });
      }
    });

    it('stays together after a kill at any step', async (t) => {
      const disk = new DiskSteps(t);
      for (let [step, isHit] = [0, true]; isHit; step++) {
        const place = new TestPlace(() => disk.calls);
        place.style = { onEdit: 'keep' };
        await place.update(lesson(first));
        using _ = student(place);
        isHit = await disk.withMishap(step, 'kill', () => place.update(lesson(second)));
        await place.update(lesson(second));
        assert.deepEqual(databasesIn(place.top), BOTH, `at step ${step}`);
        fs.rmSync(place.place.folder, { recursive: true });
      }
    });
  });
}

it('a log that the user has left behind is not taken for that of a new database', async () => {
  const [first, second] = published(false);
  const place = new TestPlace(() => ({}));
  await place.update(lesson(first));
  using _ = student(place);
  fs.rmSync(join(place.top, 'shop.db'));
  await place.update(lesson(second));
  assert.deepEqual(databasesIn(place.top), { 'shop.db': 'ok 110 0' });
  assert.equal(place.kept.length, 2);
});

it('a journal of the user is no part of a text with the same name', async () => {
  const place = new TestPlace(() => ({}));
  place.style = { onEdit: 'keep' };
  await place.update(lesson({ lab: 'one', 'lab-journal': 'empty', travel: 'one' }));
  for (const name of ['lab-journal', 'travel-journal']) fs.writeFileSync(join(place.top, name), 'my notes');
  await place.update(lesson({ lab: 'two', 'lab-journal': 'empty', travel: 'two' }));
  const texts = fs.readdirSync(place.top).map((name) => fs.readFileSync(join(place.top, name), 'utf8'));
  assert.deepEqual([texts, place.kept], [['two', 'my notes', 'two', 'my notes'], []]);
});

it('a connection holds back no version of --atomic, and keeps reading its own', async () => {
  const [first, second] = published(false);
  const place = new TestPlace(() => ({}));
  place.style = { isAtomic: true };
  await place.update(lesson(first));
  using database = new DatabaseSync(join(place.top, 'shop.db'));
  await place.update(lesson(second));
  assert.equal(database.location(), join(place.place.folder, '.swarmkeeper-versions-lesson/1/lesson/shop.db'));
  assert.deepEqual(fs.readFileSync(join(place.top, 'shop.db')), second['shop.db']);
});

for (const isOpen of [true, false]) {
  it(`a viewer beside a publisher of 0.5.0 renames no ${isOpen ? 'open' : 'closed'} database`, async () => {
    const [first, second] = published(false);
    const viewed = (mark: number) => ({ ...first, 'shop.db-shm': Buffer.alloc(32_768, mark), 'shop.db-wal': '' });
    for (const start of [first, viewed(1)]) {
      const place = new TestPlace(() => ({}));
      place.style = { onEdit: 'keep' };
      await place.update(lesson(start));
      using database = student(place);
      if (!isOpen) database.close();
      for (const next of [viewed(2), viewed(3), first, viewed(4)]) {
        await place.update(lesson(next));
        assert.deepEqual([databasesIn(place.top), place.kept], [{ 'shop.db': 'ok 10 50' }, []]);
      }
      await place.update(lesson(second));
      assert.deepEqual(databasesIn(place.top), BOTH);
    }
  });
}
