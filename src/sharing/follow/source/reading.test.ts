import assert from 'node:assert/strict';
import { watch, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, before, test } from 'node:test';
import { filesIn } from '../../../peer/disk/tree/found-files.ts';
import { findSource } from '../../../peer/store/create-torrent/source-files.ts';
import type { WatchFolder } from '../change-events.ts';
import { WatchingPeer } from '../testing/watching-peer.ts';

let at: WatchingPeer;
before(async () => {
  at = await WatchingPeer.open();
});
after(() => at[Symbol.asyncDispose]());

/** Creates a folder with a database, and opens that. */
async function withDatabase(folder: string): Promise<DatabaseSync> {
  await at.write(`${folder}/sub/task`, 'a');
  const database = new DatabaseSync(at.path(`${folder}/shop.db`));
  database.exec('PRAGMA journal_mode = WAL; CREATE TABLE tasks (x); PRAGMA wal_checkpoint(TRUNCATE)');
  return database;
}

/** A watcher with `watchFolder` gets only the events that `tell` sends. */
function ownEvents(): { watchFolder: WatchFolder; tell(name: string): void } {
  const listeners = new Map<string, Parameters<WatchFolder>[2]>();
  return {
    watchFolder(folder, _, listener) {
      listeners.set(folder, listener);
      return watch(folder);
    },
    tell: (name) => listeners.get(dirname(at.path(name)))!('change', basename(name)),
  };
}

test('a scan leaves out and names the files of a database that hold no data, and no others', async () => {
  using database = await withDatabase('scan');
  const others = { 'alone-shm': 'a', notes: 'a', 'notes-journal': '', 'notes-shm': 'a', 'notes-wal': '' };
  for (const [name, text] of Object.entries({ ...others, 'shop.db-journal': '' })) await at.write(`scan/${name}`, text);
  const scan = async (): Promise<string[][]> => {
    const { files, leftOut } = await findSource(at.path('scan'), { scope: at.peer.scope });
    return [[...filesIn(files)].map(({ path }) => path.join('/')), leftOut.map(({ path }) => path)];
  };
  const shared = [...Object.keys(others), 'shop.db'];
  const scratch = ['shop.db-journal', 'shop.db-shm'];
  assert.deepEqual(await scan(), [
    [...shared, 'sub/task'],
    [...scratch, 'shop.db-wal'],
  ]);
  database.exec('INSERT INTO tasks VALUES (1)');
  assert.deepEqual(await scan(), [[...shared, 'shop.db-wal', 'sub/task'], scratch]);
});

test('a plain share continues after a viewer has read its database and closed it', async () => {
  const database = await withDatabase('plain');
  const { content } = await at.peer.paths.share(at.path('plain'), {});
  database.exec('SELECT * FROM tasks');
  database.close();
  await content.recheck();
  assert.equal(content.state, 'seeding');
});

test('the companions of a database are a change only once its log has data', async () => {
  const database = await withDatabase('viewed');
  database.close();
  const { watchFolder, tell } = ownEvents();
  const { following } = await at.watch('viewed', { watchFolder });
  const stateAfter = (step: () => void): string => {
    step();
    for (const ending of ['', '-wal', '-shm']) tell(`viewed/shop.db${ending}`);
    return following.status.state;
  };
  database.open();
  assert.equal(
    stateAfter(() => database.exec('SELECT * FROM tasks')),
    'current',
  );
  assert.equal(
    stateAfter(() => database.close()),
    'current',
  );
  database.open();
  assert.equal(
    stateAfter(() => database.exec('INSERT INTO tasks VALUES (1)')),
    'changing',
  );
  database.close();
});

for (const top of ['photos', 'photos/sub/a']) {
  test(`events for reads do not abort the hashing of ${top}, and a write of the same length counts`, async () => {
    await at.write('photos/sub/a', 'a');
    const { watchFolder, tell } = ownEvents();
    let attempts = 0;
    const beforeHashing = async (): Promise<void> => {
      if (++attempts > 1) return;
      for (const name of ['photos', 'photos/sub', 'photos/sub/a']) if (name.startsWith(top)) tell(name);
    };
    const { following } = await at.watch(top, { watchFolder, beforeHashing });
    assert.deepEqual([attempts, following.status.state], [1, 'current']);
    writeFileSync(at.path('photos/sub/a'), 'b');
    tell('photos/sub/a');
    assert.equal(following.status.state, 'changing');
    await following.end();
  });
}
