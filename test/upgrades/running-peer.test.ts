// An upgrade replaces the commands and the pages, but not the peer that runs.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { connectPeer } from '../../src/index.ts';
import { browserMissing, TestBrowser } from '../browser/browser.ts';
import { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';
import { mixedPeers } from './mixed-peers.ts';
import { LAST_RELEASE, programOf, releasesFrom } from './releases.ts';

const KEY = randomBytes(32).toString('hex');
const RESTART = /restart your peer: .* Run `swarmkeeper stop --data .*`swarmkeeper peer --background --data /;

test('commands and the library say to restart a peer of the last release, and change nothing', async (t) => {
  await using peers = await mixedPeers(t, LAST_RELEASE);
  const { stage } = peers;
  const exam = stage.path('exam');
  await stage.write('exam', 1_000);
  await writeFile(stage.path('key'), KEY, { mode: 0o600 });
  await peers.peer('old');
  assert.equal((await peers.run('old', 'share', exam, '--background').ended()).code, 0);
  peers.upgrade();

  for (const start of [
    () => peers.run('old', 'send', exam, '--to', 'room', '--background'),
    () => peers.run('old', 'get', '7'.repeat(40), '-o', stage.path('old-in'), '--background'),
    () => peers.control('old', 'peer', '--background'),
    () => peers.control('old', 'remove', 'exam'),
    () => peers.control('old', 'key', stage.path('key')),
    () => peers.control('old', 'list'),
    () => peers.control('old', 'status', '--peer-only'),
  ]) {
    const { code, stderr } = await start().ended();
    assert.equal(code, 1, stderr);
    assert.match(stderr, RESTART);
    assert.ok(stderr.includes(`it runs release ${LAST_RELEASE.version}`), stderr);
  }
  await assert.rejects(connectPeer({ data: stage.path('old') }), { code: 'OTHER_RELEASE', message: RESTART });

  assert.equal((await peers.control('old', 'stop').ended()).code, 0);
  await peers.peer('old');
  const listed = await peers.list('old');
  assert.deepEqual(
    listed.map(({ name, isPrivate }) => ({ name, isPrivate })),
    [{ name: 'exam', isPrivate: false }],
  );
  assert.match((await peers.control('old', 'key').ended()).stdout, /No key is saved/);
});

test('a key is forgotten although a peer of the last release runs', async (t) => {
  await using peers = await mixedPeers(t, LAST_RELEASE);
  await writeFile(peers.stage.path('key'), KEY, { mode: 0o600 });
  assert.equal((await peers.control('old', 'key', peers.stage.path('key')).ended()).code, 0);
  await peers.peer('old');
  peers.upgrade();

  const { code, stdout, stderr } = await peers.control('old', 'key', '--forget').ended();
  assert.match(stdout, /No key is saved/);
  // The running peer still has the key.
  assert.equal(code, 1);
  assert.match(stderr, RESTART);
});

// The background peer came with 0.3.0.
for (const release of releasesFrom('0.3.0')) {
  test(`\`stop\` ends a peer of ${release.version}`, async (t) => {
    await using peers = await mixedPeers(t, release);
    const peer = await peers.peer('old');
    peers.upgrade();
    assert.match((await peers.control('old', 'list').ended()).stderr, RESTART);
    const { code, stdout, stderr } = await peers.control('old', 'stop').ended();
    assert.equal(code, 0, stderr);
    assert.match(stdout, /Your peer has ended/);
    assert.equal((await peer.ended()).code, 0);
  });
}

test('new pages say to restart a peer of the last release', { skip: browserMissing }, async (t) => {
  const stage = await Stage.open(t);
  const installed = stage.path('installed');
  await cp(join(await programOf(LAST_RELEASE), '../..'), installed, {
    recursive: true,
    filter: (path) => !path.endsWith('node_modules'),
  });
  const pages = join(installed, 'dist/web');
  await rm(pages, { recursive: true, force: true });
  await cp(join(import.meta.dirname, '../../dist/web'), pages, { recursive: true });
  const args = [
    'peer',
    '--api-port',
    '0',
    '--data',
    stage.path('data'),
    '--downloads',
    stage.path('in'),
    ...stage.args,
  ];
  await using peer = new SwarmkeeperProcess(args, { program: join(installed, 'bin/swarmkeeper') });
  const { url } = await peer.printed('it listens', ({ event }) => event === 'listening');

  await using browser = await TestBrowser.start();
  await browser.visit(String(url), {}, async (page) => {
    await page.getByText('Restart your peer').waitFor();
    assert.equal(await page.getByRole('link', { name: 'Share' }).count(), 0);
  });
});
