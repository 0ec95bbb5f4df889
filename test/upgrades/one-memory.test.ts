import assert from 'node:assert/strict';
import { test } from 'node:test';
import { doneOf } from '../peer/stage.ts';
import { mixedPeers } from './mixed-peers.ts';
import { releaseOf } from './releases.ts';

test('a command updates what a background peer of 0.3.0 has followed, and hands it back', async (t) => {
  await using peers = await mixedPeers(t, releaseOf('0.3.0'));
  const { stage } = peers;
  const get = (...args: string[]) => peers.run('old', 'get', 'lesson', '-o', stage.path('in'), ...args).ended();
  const followInBackground = async (version: number) => {
    const peer = peers.run('old', 'peer', '--api-port', '0');
    await peer.until('its start', () => peer.stdout.includes('"listening"'));
    assert.equal((await get('--follow', '--background')).code, 0);
    await peer.until('the version', () => peer.jsonLines.some((e) => e.event === 'updated' && e.version === version));
    peer.kill('SIGKILL');
    await peer.ended();
  };
  await stage.write('lesson/task', 100);
  const { process: teacher } = await stage.share(stage.path('lesson'), '--watch');
  const publish = async (version: number) => {
    await stage.write('lesson/task', 100 * version);
    await teacher.until('the version', () => teacher.jsonLines.some((line) => line.version === version));
  };
  await followInBackground(1);
  peers.upgrade();
  await publish(2);
  doneOf(await get('--update', '--no-seed'));
  await publish(3);
  await followInBackground(3);
  await stage.assertSame('lesson', 'in/lesson');
});

test('the database of a running `get` of 0.4.0 is migrated only after that command has ended', async (t) => {
  await using peers = await mixedPeers(t, releaseOf('0.4.0'));
  const { stage } = peers;
  await stage.write('lesson/task', 100);
  const [{ sha1, port }] = (await stage.share(stage.path('lesson'))).shared;
  const get = (...args: string[]) =>
    peers.run('old', 'get', sha1, '-o', stage.path('in'), '--peer', `127.0.0.1:${port}`, ...args);
  const seeder = get();
  await seeder.printed('the download', ({ event }) => event === 'done');
  peers.upgrade();
  await peers.peer('old');
  for (const refused of [get('--no-seed'), get('--background')]) {
    const { code, stdout, stderr } = await refused.ended();
    assert.equal(code, 1);
    assert.match(stdout + stderr, /a command of an older release still uses .*; end that command/);
  }

  seeder.kill('SIGINT');
  await seeder.ended();
  assert.equal((await get('--background').ended()).code, 0);
  assert.partialDeepStrictEqual(await peers.list('old'), [{ state: 'seeding', savedAs: 'lesson', downloaded: 0 }]);
});
