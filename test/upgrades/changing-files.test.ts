import assert from 'node:assert/strict';
import { appendFileSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { mixedPeers } from './mixed-peers.ts';
import { releaseOf } from './releases.ts';

test('a machine of 0.6.0 gets a new folder without its growing log, but no update that would delete its copy', async (t) => {
  await using peers = await mixedPeers(t, releaseOf('0.6.0'));
  const { stage } = peers;
  writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
  const key = ['--key-file', stage.path('key')];
  await peers.peer('old', ...key, '--label', 'lab');
  const send = (name: string, ...options: string[]) =>
    stage.run('send', stage.path(name), '--to', 'lab', '--data', stage.path('sender'), ...key, ...options).ended();
  for (const path of ['new/task', 'new/log', 'known/task', 'known/log']) await stage.write(path, 1_000);
  assert.equal((await send('known', '--update')).code, 0);

  const writer = setInterval(() => {
    for (const name of ['new', 'known']) appendFileSync(stage.path(name, 'log'), 'one more line\n');
  }, 2);
  t.after(() => clearInterval(writer));
  const first = await send('new');
  const update = await send('known', '--update');
  clearInterval(writer);

  assert.deepEqual([first.code, update.code], [1, 1]);
  assert.match(
    update.stdout + update.stderr,
    /its release 0\.6\.0 cannot receive a folder without the files that have changed/,
  );
  const [task, ...others] = globSync(stage.path('old-in/*/new/*'));
  assert.deepEqual([readFileSync(task), others], [readFileSync(stage.path('new/task')), []]);
  assert.equal(readFileSync(join(dirname(task), '../known/log')).length, 1_000);
});
