import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { PEER_FILE } from '../../src/peer/base/peer-file.ts';
import { PeerDatabase } from '../../src/peer/store/database/database.ts';
import { SWARMKEEPER, SwarmkeeperProcess, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { bytesOf, doneOf, listed, Stage } from '../peer/stage.ts';
import { DIRECTIONS } from './mixed-peers.ts';
import { LAST_RELEASE, programOf, type Release, releaseOf, releasesFrom } from './releases.ts';

const MIB = 2 ** 20;

/** Starts a command of any release. Commands with the same `data` have the same data folder. */
function start(stage: Stage, program: string, data: string, command: string, ...args: string[]) {
  return new SwarmkeeperProcess([command, ...stage.args, '--data', stage.path(data), ...args], { program });
}

const entriesOf = (table: string, columns: string) =>
  `(SELECT sha1, first + key AS place, ${columns} FROM CONTENT JOIN ${table} USING (owner), json_each(entries)
    WHERE value NOT NULL ORDER BY 1, 2)`;
/** Where today's database has the columns of these tables of 0.3.0. */
const MOVED = {
  CONTENT: 'CONTENT JOIN TORRENT USING (sha1) ORDER BY sha1',
  FILE: entriesOf('FILE', "CAST(value AS INTEGER) AS bytes, substr(value, instr(value, ' ') + 1) AS changed"),
  MADE: entriesOf('MADE', 'value AS identity'),
};

/** The same for 0.4.0. */
const OWNED = {
  FILE: '(SELECT sha1, first, entries FROM FILE JOIN CONTENT USING (owner) ORDER BY FILE.rowid)',
  MADE: '(SELECT sha1, first, entries FROM MADE JOIN CONTENT USING (owner) ORDER BY MADE.rowid)',
};

function placesOf({ version }: Release): Record<string, string> {
  return version === '0.4.0' ? OWNED : version < '0.4.0' ? MOVED : {};
}

/** Returns a function that reads all rows of a database, from the tables and columns that it has now. */
function readerOf(file: string): (moved?: Record<string, string>) => Record<string, unknown[]> {
  const all = (sql: string) => {
    const database = new DatabaseSync(file);
    try {
      return database.prepare(sql).all();
    } finally {
      database.close();
    }
  };
  const tables = all(`SELECT t.name, group_concat(c.name) AS columns
    FROM sqlite_schema t, pragma_table_info(t.name) c WHERE t.type = 'table' GROUP BY t.name`);
  return (moved = {}) =>
    Object.fromEntries(
      tables.map(({ name, columns }) => [name, all(`SELECT ${columns} FROM ${moved[String(name)] ?? name}`)]),
    );
}

for (const release of releasesFrom('0.1.0')) {
  test(`peers of ${release.version} and new ones exchange a folder by magnet link and by torrent file`, async (t) => {
    const programs = { old: await programOf(release), new: SWARMKEEPER };
    const stage = await Stage.open(t);
    for (const [from, to] of DIRECTIONS) {
      const name = `from-${from}`;
      await stage.write(`${name}/task.txt`, 2 * MIB);
      await stage.write(`${name}/notes.txt`, 1_000);
      const torrents = stage.path(`${name}-torrents`);
      await using share = start(stage, programs[from], from, 'share', stage.path(name), '--torrents', torrents);
      const { magnet, port } = await share.printed('it seeds', ({ event }) => event === 'seeding');
      const [torrent] = globSync(`${torrents}/*.torrent`);
      for (const [out, source] of Object.entries({ magnet, torrent })) {
        const options = ['-o', stage.path(out), '--no-seed', '--peer', `127.0.0.1:${port}`];
        await using get = start(stage, programs[to], `${to}-${out}`, 'get', String(source), ...options);
        doneOf(await get.ended());
        await stage.assertSame(name, `${out}/${name}`);
      }
    }
  });
}

for (const [trackerAge, peerAge] of DIRECTIONS) {
  test(`${peerAge} peers find a file by its name through the ${trackerAge} tracker`, async (t) => {
    const programs = { old: await programOf(LAST_RELEASE), new: SWARMKEEPER };
    await using tracker = await startSwarmkeeper({ program: programs[trackerAge] });
    const stage = await Stage.open(t, tracker);
    const run = (command: string, ...args: string[]) =>
      start(stage, programs[peerAge], command, command, ...args, '--no-local-discovery');
    await stage.write('lesson/task.txt', MIB);
    await using share = run('share', stage.path('lesson'));
    await listed(tracker, [await share.printed('it seeds', ({ event }) => event === 'seeding')]);
    await using get = run('get', 'lesson', '-o', stage.path('out'), '--no-seed');
    doneOf(await get.ended());
    await stage.assertSame('lesson', 'out/lesson');
  });
}

// killed-peer.test.ts has the formats from 0.3.0 on.
for (const release of new Set([...releasesFrom('0.1.0'), releaseOf('0.2.0')])) {
  test(`the database of ${release.version} opens whole, and its unfinished download resumes`, async (t) => {
    const old = await programOf(release);
    const stage = await Stage.open(t);
    await stage.write('folder/a.iso', MIB / 4);
    await stage.write('folder/b.iso', 8 * MIB);
    await stage.write('finished/task.txt', 100_000);
    const { shared } = await stage.share(stage.path('folder'), stage.path('finished'));
    const [{ sha1, port, size }, finished] = ['folder', 'finished'].map(
      (name) => shared.find((each) => each.name === name)!,
    );
    const options = ['-o', stage.path('out'), '--no-seed', '--peer', `127.0.0.1:${port}`];
    await using first = start(stage, old, 'getter', 'get', finished.sha1, ...options);
    doneOf(await first.ended());
    const args = [sha1, ...options];
    await using begun = start(stage, old, 'getter', 'get', ...args, '--sequential', '--download-rate', '640');
    await begun.until('the first file and more have arrived', () => bytesOf(begun) > MIB);
    begun.kill('SIGINT');
    await begun.ended();

    const [file] = globSync(`**/${PEER_FILE}`, { cwd: stage.path('getter') }).map((each) => stage.path('getter', each));
    const read = readerOf(file);
    const before = read();
    assert.equal(before.CONTENT.length, 2);
    PeerDatabase.open(file).close();
    assert.deepEqual(read(placesOf(release)), before);

    await using resumed = start(stage, SWARMKEEPER, 'getter', 'get', ...args);
    const { fetched } = doneOf(await resumed.ended());
    assert.ok(fetched > 0 && fetched < size, `it fetched ${fetched} of ${size} bytes`);
    await stage.assertSame('folder', 'out/folder');
    await using again = start(stage, SWARMKEEPER, 'getter', 'get', finished.sha1, ...options);
    const done = doneOf(await again.ended());
    assert.deepEqual([done.fetched, done.path], [0, stage.path('out/finished')]);
    await stage.assertSame('finished', 'out/finished');
  });
}
