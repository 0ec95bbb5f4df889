import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { NEWEST_LEVEL } from '../../src/tracker/base/feature-levels.ts';
import { TrackerDatabase } from '../../src/tracker/db-manager/tables/database.ts';
import { announces, dump } from '../../src/tracker/db-manager/tables/testing/test-tables.ts';
import { NEXT_LEVEL, nextRelease } from './next-release.ts';
import { LAST_RELEASE, RELEASES, sourceOf } from './releases.ts';

/** Tables of a release with some peers. */
function tables(
  t: TestContext,
  { TrackerDatabase: Release }: { TrackerDatabase: typeof TrackerDatabase },
  peers = 100,
) {
  const path = join(temporaryFolder(), 'tracker.db');
  const db = Release.open(path);
  t.after(() => db.close());
  db.applyBatches([announces(1, peers)]);
  return { db, path };
}

function ratings(path: string): unknown[] {
  using db = new DatabaseSync(path, { readOnly: true });
  return db.prepare('SELECT DISTINCT rating FROM SWARM').all().flatMap(Object.values);
}

for (const release of RELEASES) {
  const isMutual = release === LAST_RELEASE;
  test(`this release restores and writes the tables of ${release.version}${isMutual ? ', and the other way round' : ''}`, async (t) => {
    const source = await sourceOf(release);
    // Its folder differs between releases.
    const [file] = globSync('src/tracker/**/database.ts', { cwd: source });
    const old = await import(join(source, file));
    const current = { TrackerDatabase };
    const expected = dump(tables(t, current, 200).path).peers;
    for (const [from, to] of [[old, current], ...(isMutual ? [[current, old]] : [])]) {
      const snapshot = join(temporaryFolder(), 'snapshot');
      const sender = tables(t, from);
      sender.db.snapshot(snapshot, release.level);
      const receiver = tables(t, to, 7);
      receiver.db.restore(1n, snapshot);
      assert.deepEqual(dump(receiver.path), dump(tables(t, current).path));

      sender.db.close();
      const successor = to.TrackerDatabase.open(sender.path);
      successor.applyBatches([announces(2, 200)]);
      successor.close();
      assert.deepEqual(dump(sender.path).peers, expected);
    }
  });
}

test('a snapshot of the tables can be read by all releases in the cluster', async (t) => {
  await using release = await nextRelease();
  const next = await release.import<{ TrackerDatabase: typeof TrackerDatabase }>(
    'tracker/db-manager/tables/database.ts',
  );
  const snapshot = join(temporaryFolder(), 'snapshot');

  await t.test('the next release upgrades one that this release made', () => {
    const { db, path } = tables(t, next, 7);
    tables(t, { TrackerDatabase }).db.snapshot(snapshot);
    db.restore(1n, snapshot);
    assert.deepEqual(ratings(path), [5]);
    assert.deepEqual(ratings(snapshot), [5], 'the thread that serves clients reads the same file');
  });

  await t.test('this release reads one that the next release made for a cluster below its level', () => {
    const newer = tables(t, next);
    newer.db.snapshot(snapshot, NEWEST_LEVEL);
    const { db, path } = tables(t, { TrackerDatabase }, 7);
    db.restore(1n, snapshot);
    assert.deepEqual(dump(path), dump(tables(t, { TrackerDatabase }).path));
    assert.deepEqual(ratings(newer.path), [5], 'the original is unchanged');
  });

  await t.test('this release refuses any other, and keeps its tables', () => {
    tables(t, next).db.snapshot(snapshot, NEXT_LEVEL);
    const { db, path } = tables(t, { TrackerDatabase }, 7);
    const before = dump(path);
    assert.throws(() => db.restore(1n, snapshot), {
      code: 'NEWER_VERSION',
      message: /snapshot of the tables .* upgrade the program/,
    });
    assert.deepEqual(dump(path), before);
    assert.deepEqual(ratings(snapshot), [5], 'the snapshot is unchanged too');
    db.applyBatches([announces(2, 3)]);
  });
});
