import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { entriesOf, readEntries, writeEntries } from '../../src/sharing/update/stage/testing/random-trees.ts';
import { oldPeers } from './mixed-peers.ts';
import { peerFormatsFrom } from './releases.ts';

const NOBODY_HAS = '7'.repeat(40);
const large = () => randomBytes(2_000_000).toString('hex');

async function contentsOf(peer) {
  const { apiPort } = peer.jsonLines.find(({ event }) => event === 'listening');
  return (await (await fetch(`http://127.0.0.1:${apiPort}/api/v1/contents`)).json()).contents;
}

for (const release of peerFormatsFrom('0.3.0')) {
  test(`a peer of ${release.version} that was killed while it watched, followed and received continues all of it`, async (t) => {
    await using peers = await oldPeers(t, release);
    const { stage } = peers;
    const write = (folder, entries) => writeEntries(stage.path(folder), entriesOf(entries));
    const equals = (folder, entries) =>
      waitFor(`the files of ${folder}`, () => isDeepStrictEqual(readEntries(stage.path(folder)), entriesOf(entries)));
    const started = async (machine, event, ...args) => {
      const command = peers.run(machine, ...args);
      await command.until(event, () => command.jsonLines.find((line) => line.event === event));
      return command;
    };
    const startPeer = (...options) =>
      started('own', 'listening', 'peer', '--api-port', '0', '--downloads', stage.path('in'), ...options);
    const ask = async (...args) => {
      const command = peers.control('own', ...args, '--json');
      const { code, stderr } = await command.ended();
      assert.equal(code, 0, stderr);
      return command.jsonLines;
    };

    const inBackground = ['--background', '-o', stage.path('in')];
    write('lesson', { task: 'one' });
    write('notes', { page: 'one', secret: 'mine' });
    await stage.write('film', 4_000_000);
    const startSharing = async () => [
      await started('other', 'seeding', 'share', stage.path('lesson'), '--watch'),
      await started('other', 'seeding', 'share', stage.path('film')),
    ];
    const followNotes = () => started('other', 'done', 'get', 'notes', '--follow', '-o', stage.path('out'));
    const sharing = await startSharing();
    const old = await startPeer('--download-rate', '200');
    await ask('share', stage.path('notes'), '--watch', '--exclude', 'secret', '--background');
    await ask('get', 'lesson', '--follow', ...inBackground);
    await ask('get', NOBODY_HAS, ...inBackground);
    await ask('pause', NOBODY_HAS);
    await equals('in/lesson', { task: 'one' });
    const following = await followNotes();
    writeFileSync(stage.path('in/lesson/answer'), 'mine');
    const second = { task: 'two', large: large() };
    write('lesson', second);
    await ask('get', 'film', ...inBackground);
    const before = await waitFor('both downloads to be under way', async () => {
      const contents = await contentsOf(old);
      const begun = contents.filter(({ state, bytesDone }) => state === 'downloading' && bytesDone > 0);
      return begun.length === 2 && contents;
    });
    const film = before.find(({ name }) => name === 'film');
    const recordedChunks = () => {
      using db = new DatabaseSync(stage.path('own/peer/peer.db'), { readOnly: true });
      return Number(db.prepare('SELECT count(*) AS chunks FROM CHUNK WHERE sha1 = ?').get(film.sha1).chunks);
    };
    const chunks = await waitFor('a part of the film to be recorded', recordedChunks);
    for (const command of [old, ...sharing, following]) {
      command.kill('SIGKILL');
      await command.ended();
    }
    const jobFiles = () =>
      readdirSync(stage.path('own/peer')).filter((name) =>
        /^(contents|following)\.json$|^(updates|followed)$/.test(name),
      );
    // Later releases keep their jobs in the database.
    assert.equal(jobFiles().length, release.version === '0.3.0' ? 4 : 0);

    write('notes', { page: 'two', secret: 'still mine' });
    peers.upgrade();
    const peer = await startPeer();
    assert.deepEqual(jobFiles(), []);
    // Nobody shares the film yet, so these bytes are from before the upgrade.
    await waitFor('the recorded part of the film', async () => {
      const { state, bytesDone } = (await contentsOf(peer)).find(({ sha1 }) => sha1 === film.sha1);
      return state === 'downloading' && bytesDone > 0;
    });
    assert.ok(recordedChunks() >= chunks);
    await startSharing();
    await followNotes();
    await equals('in/lesson', { ...second, answer: 'mine' });
    await equals('out/notes', { page: 'two' });
    await peer.until('the film', () =>
      peer.jsonLines.find(({ event, name }) => event === 'arrived' && name === 'film'),
    );
    assert.ok(readFileSync(stage.path('in/film')).equals(readFileSync(stage.path('film'))));
    const policies = (list) =>
      new Set(list.flatMap(({ following: is }) => (is ? `${is.role} ${is.id} ${is.key}` : [])));
    const after = await ask('list');
    assert.deepEqual([policies(after), policies(after).size], [policies(before), 2]);
    assert.equal(after.find(({ sha1 }) => sha1 === NOBODY_HAS).state, 'paused');
    write('lesson', { task: 'three' });
    await equals('in/lesson', { task: 'three', answer: 'mine' });
  });
}
