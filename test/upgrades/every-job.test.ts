import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { findPeer } from '../../src/api/peer/client/find-peer.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { entriesOf, readEntries, writeEntries } from '../../src/sharing/update/stage/testing/random-trees.ts';
import { TestSite } from '../../src/sharing/urls/testing/test-site.ts';
import { oldPeers } from './mixed-peers.ts';
import { releaseOf, sourceOf } from './releases.ts';

const NOBODY_HAS = '7'.repeat(40);
const TOKEN = 'Bearer only-for-me';

test('a killed peer of 0.5.0 with every kind of job opens whole, and finishes them', async (t) => {
  const release = releaseOf('0.5.0');
  await using peers = await oldPeers(t, release);
  // A client talks only to a peer of its own release.
  let { findPeer: connect } = await import(`${await sourceOf(release)}/src/api/peer/client/find-peer.ts`);
  const { stage } = peers;
  const site = await TestSite.start(t, { stops: ['hold'] });
  const folder = stage.path('user-in');
  const write = (path, files) => writeEntries(stage.path(path), entriesOf(files));
  const equals = (name, files) =>
    waitFor(name, () => isDeepStrictEqual(readEntries(`${folder}/${name}`), entriesOf(files)));
  const start = async (machine) => {
    const peer = await peers.peer(machine);
    const { peer: control } = await connect(stage.path(machine));
    t.after(() => control.close());
    return { peer, control };
  };
  const first = await start('publisher');
  let publisher = first.control;
  const publish = async (name, text) => {
    write(name, { text });
    return (await publisher.share(stage.path(name))).sha1;
  };
  let { peer, control } = await start('user');
  const get = async (what, options) => await (await control.get(what, options)).completed();

  await get(await publish('followed', 'one'), { follow: true });
  const updates = [];
  for (const [name, saveAs] of [['locked', 'locked'], ['pending']]) {
    await get(await publish(name, 'one'));
    updates.push(await publish(name, 'second'));
    await publisher.pause(updates.at(-1));
    await control.get(updates.at(-1), { update: true, saveAs });
  }
  await control.pause(updates[0]);
  await control.get(NOBODY_HAS, { paused: true });
  await control.awaitName({ name: 'awaited', folder });
  write('watched', { text: 'one' });
  await control.offer((await control.share(stage.path('watched'), { watch: true })).sha1, ['away'], { follow: true });
  write('sent', { text: 'one' });
  await control.send(stage.path('sent'), ['away']);
  const url = await control.get(site.url(), { headers: { Authorization: TOKEN } });
  await control.pause(url.sha1);

  const shown = async () => {
    const rows = (await control.list()).map(({ sha1, savedAs, state, following, delivery, update }) =>
      JSON.stringify([sha1, savedAs, state === 'paused', following?.id, delivery?.to, update?.from]),
    );
    return [rows.sort(), await control.awaitedNames()];
  };
  const kill = async () => {
    peer.kill('SIGKILL');
    await peer.ended();
    using db = new DatabaseSync(stage.path('user/peer/peer.db'), { readOnly: true });
    const kinds = db.prepare('SELECT DISTINCT kind FROM JOB ORDER BY kind').all();
    return kinds.map(({ kind }) => kind).join(' ');
  };
  const ids = async () => new Map((await control.list()).map(({ sha1, id }) => [sha1, id]));
  const before = await shown();
  assert.equal(await kill(), 'awaited content delivery policy request update url');

  first.peer.kill('SIGTERM');
  await first.peer.ended();
  peers.upgrade();
  connect = findPeer;
  publisher = (await start('publisher')).control;
  ({ peer, control } = await start('user'));
  assert.deepEqual(await shown(), before);
  const firstIds = await ids();
  assert.equal(await kill(), '');
  ({ peer, control } = await start('user'));
  assert.deepEqual([await shown(), await ids()], [before, firstIds]);

  for (const sha1 of updates) await publisher.resume(sha1);
  for (const sha1 of [updates[0], url.sha1]) await control.resume(sha1);
  for (const name of ['followed', 'awaited']) await publish(name, 'second');
  for (const name of ['followed', 'awaited', 'locked', 'pending']) await equals(name, { text: 'second' });
  await waitFor('the URL', async () => (await control.status(url.sha1)).state === 'seeding');
  assert.ok(readFileSync(`${folder}/file.bin`).equals(site.bytes));
  assert.equal(site.requests.at(-1).headers.authorization, TOKEN);
  for (const file of globSync(stage.path('user/peer/peer.db*'))) assert.ok(!readFileSync(file).includes(TOKEN), file);
});
