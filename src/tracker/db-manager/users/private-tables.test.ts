import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { EVENT_COMPLETED, EVENT_STARTED } from '../../../bittorrent/bep15.ts';
import { openSqliteReader } from '../../../runtime/files/sqlite-file.ts';
import { Random } from '../../../runtime/testing/random.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { BatchWriter } from '../../base/log/operations.ts';
import { textOfHex } from '../../base/log/reports.ts';
import { CORRECTABLE, NEW_SITE, NEW_USER } from '../../base/user-records.ts';
import { ClusterClock } from '../../state/cluster-clock.ts';
import { TrackerState } from '../../state/tracker-state.ts';
import { batchOfReports, MemoryUsers, reportOf, SHA1 } from '../../testing/memory-users.ts';
import { writeLevel3Change } from '../../testing/write-old-operations.ts';
import { loadState } from '../loading/load-state.ts';
import { TrackerDatabase } from '../tables/database.ts';
import { TABLES_FORMAT } from '../tables/schema.ts';
import { PrivateReader } from './private-reader.ts';

const OTHER = '62'.repeat(20);

async function withUsers(...ids: string[]) {
  const users = new MemoryUsers();
  await users.change({ site: { isPrivate: true }, users: ids.map((id) => ({ id })) });
  for (const user of ids) users.report({ user, event: EVENT_STARTED });
  return users;
}

describe('totals', () => {
  it('are multiplied by the factors that were in force at each report', async () => {
    const users = await withUsers('ann');
    const step = (n: number) => users.report({ user: 'ann', uploaded: n * 101, downloaded: n * 1_001 });
    step(1);
    await users.change({ site: { uploadFactor: 2 } });
    step(2);
    await users.change({ contents: [{ sha1: SHA1, uploadFactor: 3, downloadFactor: 0 }] });
    step(3);
    await users.change({ removeContents: [SHA1], users: [{ id: 'ann', uploadFactor: 0.25, downloadFactor: 0.5 }] });
    step(4);
    step(5);
    const { uploaded, downloaded, creditedUpload, creditedDownload } = (await users.ask('user', 'ann', { limit: 9 }))!;
    assert.deepEqual([uploaded, downloaded], [505, 5_005]);
    assert.deepEqual([creditedUpload, creditedDownload], [101 * (1 + 2 + 6 + 1), 3_003]);
  });

  it('have factors for one user in one content, and can be corrected', async () => {
    const users = await withUsers('ann', 'bob');
    await users.change({ site: { uploadFactor: 2 }, totals: [{ user: 'ann', sha1: SHA1, downloadFactor: 0 }] });
    const step = (n: number) => users.report(...['ann', 'bob'].map((user) => ({ user, uploaded: n, downloaded: n })));
    step(100);
    const { cursor } = await users.ask('feed', { limit: 9 });
    await users.change({
      totals: [
        { user: 'ann', sha1: SHA1, creditedUpload: 7 },
        { user: 'bob', sha1: SHA1, uploaded: 0 },
      ],
    });
    const first = await users.ask('feed', { cursor, limit: 1 });
    assert.equal((await users.ask('feed', { ...first, limit: 1 })).totals[0].user, 'bob');
    step(110);
    const { totals } = await users.ask('feed', { limit: 9 });
    assert.deepEqual(
      totals.map(({ uploaded, creditedUpload, creditedDownload }) => [uploaded, creditedUpload, creditedDownload]),
      [
        [110, 27, 0],
        [10, 220, 110],
      ],
    );
    await assert.rejects(users.change({ totals: [{ user: 'cy', sha1: SHA1, uploaded: 0 }] }), { code: 'NO_USER' });
  });

  it('count the time once while two clients of a user seed', async () => {
    const users = await withUsers('ann');
    for (const time of [0, 100, 200]) {
      users.report(...[1, 2].map((client) => ({ user: 'ann', client, isSeeder: true, time: time + client })));
    }
    assert.equal((await users.ask('user', 'ann', { limit: 9 }))?.seedingSeconds, 201);
  });

  it('of a user come in pages', async () => {
    const users = await withUsers('ann', 'bob');
    users.report(...['c', 'b'].map((letter) => ({ user: 'ann', content: letter.repeat(20) })));
    const first = (await users.ask('user', 'ann', { limit: 2 }))!;
    const second = (await users.ask('user', 'ann', { after: first.next!, limit: 2 }))!;
    assert.deepEqual(
      [...first.totals, ...second.totals].map(({ user, sha1 }) => `${user} ${sha1.slice(0, 2)}`),
      ['ann 61', 'ann 63', 'ann 62'],
    );
    assert.equal(second.next, null);
  });

  it('stop at the highest exact number', async () => {
    const users = await withUsers('ann');
    await users.change({ site: { uploadFactor: 100 } });
    for (let client = 1; client < 40; client++) {
      const fields = { user: 'ann', client, content: String(client % 2).repeat(20) };
      users.report(fields, { ...fields, uploaded: 2 ** 49, time: 1e6 });
    }
    const user = (await users.ask('user', 'ann', { limit: 9 }))!;
    for (const each of [user, ...(await users.ask('feed', { limit: 9 })).totals]) {
      assert.deepEqual([each.uploaded, each.creditedUpload], [Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER]);
    }
  });

  it('that were corrected to the highest exact number stay there', async () => {
    const users = await withUsers('ann');
    const highest = Object.fromEntries(
      CORRECTABLE.filter((name) => !name.endsWith('Factor')).map((name) => [name, Number.MAX_SAFE_INTEGER]),
    );
    await users.change({ totals: [SHA1, OTHER].map((sha1) => ({ user: 'ann', sha1, ...highest })) });
    for (const time of [1, 2, 3]) {
      users.report({ user: 'ann', event: EVENT_COMPLETED, left: 0, uploaded: time, downloaded: time, time });
    }
    const user = (await users.ask('user', 'ann', { limit: 9 }))!;
    for (const each of [user, ...user.totals]) assert.partialDeepStrictEqual(each, highest);
  });

  it('under a second hash are corrected there, while its factors are those of its content', async () => {
    const users = await withUsers('ann');
    for (const uploaded of [0, 100])
      users.report({ user: 'ann', uploaded }, { user: 'ann', content: textOfHex(OTHER), uploaded });
    await users.change({ contents: [{ sha1: SHA1, uploadFactor: 1, downloadFactor: 1, secondHash: OTHER }] });
    await users.change({ totals: [{ user: 'ann', sha1: OTHER, uploaded: 0, downloadFactor: 0 }] });
    const { totals } = (await users.ask('user', 'ann', { limit: 9 }))!;
    assert.deepEqual(
      totals.map(({ uploaded, downloadFactor }) => [uploaded, downloadFactor]),
      [
        [100, 0],
        [0, 1],
      ],
    );
  });

  it('are deleted with their user, and reports that were on their way are ignored', async () => {
    const users = await withUsers('ann', 'bob');
    users.report({ user: 'ann', uploaded: 1 }, { user: 'bob', uploaded: 2 });
    await users.change({ removeUsers: ['ann'] });
    users.report({ user: 'ann' }, { user: 'ann', uploaded: 3 });
    await users.change({ removeUsers: ['bob'], users: [{ id: 'cy' }] });
    assert.equal((await users.ask('user', 'cy', { limit: 9 }))?.uploaded, 0, 'a new user inherits nothing');
    users.report({ user: 'bob', uploaded: 9 }, { user: 'cy' }, { user: 'cy', uploaded: 4 });
    assert.deepEqual(
      (await users.ask('feed', { limit: 9 })).totals.map(({ user }) => user),
      ['cy'],
    );
  });
});

it('the feed returns the totals that changed after its cursor, and refuses the cursors of others', async () => {
  const users = await withUsers('a', 'b', 'c');
  const read = async (cursor: string, limit = 9) => {
    const page = await users.ask('feed', { cursor, limit });
    return { ...page, seen: page.totals.map(({ user, uploaded }) => `${user}${uploaded}`).join(' ') };
  };
  assert.equal((await read('0')).seen, '');
  users.report({ user: 'c', uploaded: 1 }, { user: 'a', uploaded: 1 }, { user: 'b', uploaded: 1 });
  const first = await read('0', 2);
  assert.deepEqual([first.seen, first.hasMore], ['c1 a1', true]);
  users.report({ user: 'c', uploaded: 2 }, { user: 'a', uploaded: 1 });
  const second = await read(first.cursor);
  assert.deepEqual([second.seen, second.hasMore], ['b1 c2', false]);
  assert.deepEqual(await read(second.cursor), { totals: [], cursor: second.cursor, hasMore: false, seen: '' });
  await assert.rejects(read('x'), { code: 'BAD_CURSOR' });
  await assert.rejects((await withUsers()).ask('feed', { ...second, limit: 1 }), { code: 'FOREIGN_CURSOR' });
});

it('a page of factors or clients is found without visiting all contents, and without sorting', async (t) => {
  const users = await withUsers('ann');
  const { db } = users.parts;
  const prepare = t.mock.method(db, 'prepare');
  await users.ask('factors', { limit: 9 });
  await users.ask('clientsFeed', { limit: 9 });
  await users.ask('clientsOfUser', 'ann', { limit: 9 });
  await users.ask('clientsOfContent', SHA1, { limit: 9 });
  prepare.mock.restore();
  const steps = prepare.mock.calls.flatMap(({ arguments: [sql] }) => db.prepare(`EXPLAIN QUERY PLAN ${sql}`).all());
  assert.ok(steps.length > 0);
  for (const { detail } of steps) {
    assert.doesNotMatch(String(detail), /SCAN (?:TOTALS|PRESENT|USERS|SITE_CONTENTS)|PRIMARY KEY \(sha1>|TEMP B-TREE/);
  }
});

function tables(t: TestContext) {
  const db = TrackerDatabase.open(join(temporaryFolder(), 'tracker.db'));
  const connection = openSqliteReader(db.path, TABLES_FORMAT);
  const reader = new PrivateReader(connection);
  t.after(() => {
    reader.close();
    db.close();
  });
  return { db, reader, rows: () => connection.prepare('SELECT * FROM TOTALS').all() };
}

it('tables have feeds once they are private, also those from a snapshot', async (t) => {
  const first = tables(t).db;
  const second = tables(t).db;
  assert.equal(first.hasFeeds, false);
  const { proposed } = (await withUsers('ann')).parts.log;
  first.applyBatches(proposed.map((batch, at) => ({ index: BigInt(at + 1), batch })));
  const path = join(temporaryFolder(), 'snapshot');
  second.restore(first.snapshot(path), path);
  assert.equal(first.hasFeeds, true);
  assert.equal(second.hasFeeds, true);
});

it('instances agree on totals and cursors, however they divide the log, and whether or not they copy a snapshot', async (t) => {
  const random = new Random(1);
  const ids = ['a', 'b', 'c'];
  const users = new MemoryUsers();
  await users.change({ site: { isPrivate: true, peersPerContent: 9 }, users: ids.map((id) => ({ id, keyHash: id })) });
  const log = users.parts.log.proposed;
  for (let time = 0; time < 60; time++) {
    if (time % 10 === 9) await users.change({ users: [{ id: random.pick(ids), uploadFactor: time / 7 }] });
    const reports = Array.from({ length: 5 }, () => ({
      user: random.pick(ids),
      content: random.pick(ids).repeat(20),
      client: random.integer(0, 2),
      // The cluster is upgraded in the middle.
      ...(time < 9 ? { peerId: '' } : {}),
      event: random.integer(0, 3),
      isSeeder: random.integer(0, 1) === 1,
      uploaded: random.integer(0, time),
      time,
    }));
    log.push(batchOfReports(reports));
    users.report(...reports);
  }
  log.push(batchOfReports([{ user: 'a', client: 77, event: EVENT_COMPLETED, time: 60 }]));
  const batches = log.map((batch, at) => ({ index: BigInt(at + 1), batch }));
  const [together, single, copied] = [tables(t), tables(t), tables(t)];
  assert.equal(copied.reader.site().isPrivate, false);
  together.db.applyBatches(batches);
  copied.db.applyBatches(batches.slice(0, 5));
  for (const [at, batch] of batches.entries()) {
    single.db.applyBatches([batch]);
    if (at !== 30) continue;
    const snapshot = join(temporaryFolder(), 'snapshot');
    copied.db.restore(single.db.snapshot(snapshot), snapshot);
  }
  copied.db.applyBatches(batches);
  for (const { reader, rows } of [single, copied]) {
    assert.deepEqual(rows(), together.rows());
    assert.deepEqual(reader.feed({ limit: 5 }), together.reader.feed({ limit: 5 }));
    assert.deepEqual(reader.clientsFeed({ limit: 5 }), together.reader.clientsFeed({ limit: 5 }));
  }

  const loaded = new TrackerState(new ClusterClock());
  loadState(copied.db.path, loaded);
  assert.equal(loaded.stateHash, users.parts.state.stateHash);
  assert.ok(loaded.users.isPrivate);
  assert.ok(loaded.users.clients.othersBeside(reportOf({ user: 'a', client: 78, time: 60 })) > 0);
  assert.throws(() => openSqliteReader(copied.db.path, { ...TABLES_FORMAT, level: 3 }), { code: 'NEWER_VERSION' });
});

it('a user whom level 3 removes takes no position in the feeds, although the tables are complete', (t) => {
  const users = ['a', 'b'].map((id) => ({ id, ...NEW_USER }));
  const change = { site: NEW_SITE, removeUsers: [], users, contents: [], totals: [], feedId: '0'.repeat(16) };
  const writer = new BatchWriter(4_096);
  writeLevel3Change(writer, change);
  writeLevel3Change(writer, { ...change, users: [], removeUsers: ['b'] });
  const reports = batchOfReports([0, 5].map((uploaded) => ({ user: 'a', peerId: '', uploaded })));
  const { db, reader, rows } = tables(t);
  db.applyBatches([writer.take(0), reports].map((batch, at) => ({ index: BigInt(at + 1), batch })));
  assert.equal(reader.site().users, 1);
  assert.partialDeepStrictEqual(
    rows().map((row) => ({ ...row })),
    [{ uploaded: 5, changed: 4 }],
  );
  assert.deepEqual(reader.clientsFeed({ limit: 9 }).removedUsers, []);
});
