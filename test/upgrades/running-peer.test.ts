// An upgrade replaces the commands, but not the peer that runs.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connectPeer } from '../../src/index.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { mixedPeers } from './mixed-peers.ts';
import { releaseOf, releasesFrom } from './releases.ts';

const RESTART = /restart it: run `swarmkeeper stop --data /;

async function besideOldPeer(peers) {
  await peers.peer('old');
  peers.upgrade();
  await peers.stage.write('exam', 1_000);
  return (...args) => peers.run('old', ...args, '--background').ended();
}

test('a command that needs a newer peer says to restart it, and changes nothing', async (t) => {
  await using peers = await mixedPeers(t, releaseOf('0.4.0'));
  const run = await besideOldPeer(peers);
  const exam = peers.stage.path('exam');
  const out = ['-o', peers.stage.path('old-in')];
  for (const args of [
    ['share', exam, '--to', 'room', '--update'],
    ['send', exam, '--to', 'room', '--keep-edits'],
    ['get', 'http://127.0.0.1:1/file', '--sha256', '0'.repeat(64), ...out],
  ]) {
    const { code, stderr } = await run(...args);
    assert.equal(code, 1);
    assert.match(stderr, /still runs release 0\.4\.0, which lacks --/);
    assert.match(stderr, RESTART);
  }
  await using library = await connectPeer({ data: peers.stage.path('old') });
  await assert.rejects(library.send(exam, ['room'], { keepEdits: true }), /does not know "keepEdits"; restart it/);
  assert.deepEqual(await library.list(), []);
});

for (const release of releasesFrom('0.5.0')) {
  test(`a peer of ${release.version} still does what it can, and commands say to restart it`, async (t) => {
    await using peers = await mixedPeers(t, release);
    const run = await besideOldPeer(peers);
    const sent = await run('send', peers.stage.path('exam'), '--to', 'room', '--keep-edits');
    const sha1 = '7'.repeat(40);
    const added = await run('get', sha1, '--follow', '-o', peers.stage.path('old-in'));
    const listed = await peers.control('old', 'list').ended();
    assert.match(listed.stdout, /exam.*\n.*7777777/);
    const removed = await peers.control('old', 'remove', 'exam', sha1).ended();
    for (const { code, stderr } of [sent, added, removed]) {
      assert.equal(code, 0, stderr);
      assert.ok(stderr.includes(`still runs release ${release.version}; `), stderr);
      assert.match(stderr, RESTART);
    }
  });

  test(`a program hears from a peer of ${release.version} that its delivery is complete`, async (t) => {
    await using peers = await mixedPeers(t, release);
    await Promise.all([peers.peer('old'), peers.peer('new', '--label', 'room'), peers.stage.write('exam', 1_000)]);
    await using sender = await connectPeer({ data: peers.stage.path('old') });
    const sent = await sender.send(peers.stage.path('exam'), ['room']);
    const completed = sent.completed({ signal: t.signal });
    await waitFor('the question', async () => (await sent.machines())[0].state === 'asked');
    await peers.control('new', 'accept', '--all').ended();
    assert.partialDeepStrictEqual(await completed, [{ state: 'done' }]);
  });
}
