import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { test } from 'node:test';
import { connectPeer } from '../../src/index.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { PeerDaemon } from '../browser/peer-daemon.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

test('a path with two contents has one row, and its name means both', async (t) => {
  const stage = await Stage.open(t);
  await stage.write('first/exam', 100);
  await stage.write('second/exam', 4_000_000);
  await stage.write('notes', 100);
  const [{ shared }] = await Promise.all([
    stage.share(stage.path('first/exam'), stage.path('second/exam')),
    PeerDaemon.start(stage, 'peer', '--download-rate', '16'),
  ]);
  const [first, second] = shared.toSorted((a, b) => a.size - b.size);
  await using peer = await connectPeer({ data: stage.path('peer') });
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await runSwarmkeeper([...args, '--data', stage.path('peer')]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const { id } = await (await peer.get(first.torrent)).completed();
  await peer.get(second.torrent, { update: true });
  await waitFor('the update', async () => (await peer.status(second.sha1)).state === 'downloading');
  await peer.send(stage.path('notes'), ['pc'], { confirm: () => false });
  await peer.share(stage.path('notes'));
  const states = async () => (await peer.list()).map(({ state }) => state);
  const before = await states();

  const rows = (await run('list')).match(/^(?:exam|notes) {2}.*/gm)!.map((row) => row.split(/ {2,}/, 2).join(': '));
  assert.deepEqual(rows, ['exam: downloading', 'notes: sharing, sending']);
  await run('pause', 'exam', 'notes');
  assert.deepEqual(await states(), Array(4).fill('paused'));
  await run('resume', id!, 'notes');
  assert.deepEqual(await states(), before);
  assert.match(await run('remove', 'exam', 'notes'), /had not reached pc/);
  assert.deepEqual(await states(), []);
});

test('equal paths have a row each; a path means one of them, and the name means all', async (t) => {
  const stage = await Stage.open(t);
  await stage.write('release/app', 100);
  for (const folder of ['nightly', 'trial']) cpSync(stage.path('release'), stage.path(folder), { recursive: true });
  await PeerDaemon.start(stage, 'peer');
  await using peer = await connectPeer({ data: stage.path('peer') });
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await runSwarmkeeper([...args, '--data', stage.path('peer')]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const folders = async () => (await run('list')).match(/(release|nightly|trial)$/gm)?.sort();
  for (const folder of ['release', 'nightly', 'trial']) await peer.share(stage.path(folder, 'app'));
  assert.deepEqual(await folders(), ['nightly', 'release', 'trial']);
  assert.match(await run('remove', stage.path('trial/app')), /stay shared from .*release/);
  assert.deepEqual(await folders(), ['nightly', 'release']);
  await run('remove', stage.path('nightly/app'));
  assert.deepEqual(await folders(), ['release']);
  await peer.share(stage.path('nightly/app'));
  assert.match(await run('remove', 'app'), /no longer shared from .*release/);
  assert.deepEqual(await peer.list(), []);
});
