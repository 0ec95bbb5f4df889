import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { oldPeers } from './mixed-peers.ts';
import { releaseOf } from './releases.ts';

async function succeed(command: SwarmkeeperProcess): Promise<void> {
  const { code, stderr } = await command.ended();
  assert.equal(code, 0, stderr);
}

async function stop(peer: SwarmkeeperProcess): Promise<void> {
  peer.kill('SIGTERM');
  await peer.ended();
}

test('a share of 0.8.0 with a private file is held, and a watched one continues without it', async (t) => {
  await using peers = await oldPeers(t, releaseOf('0.8.0'));
  const { stage } = peers;
  writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
  const key = ['--key-file', stage.path('key')];
  const share = (name: string, ...args: string[]) =>
    succeed(peers.run('ann', 'share', stage.path(name), '--background', ...args));
  for (const name of ['app/main', 'app/.env', 'site/page', 'site/.ssh/id', 'plain/film', 'ann-in/mine', 'letter']) {
    await stage.write(name, 1_000);
  }
  const old = await peers.peer('ann', '--label', 'ann', ...key);
  await succeed(peers.run('bob', 'send', stage.path('letter'), '--to', 'ann', ...key));
  assert.equal(globSync('ann-in/from-*/letter', { cwd: stage.folder }).length, 1);
  for (const name of ['app', 'plain', 'ann-in']) await share(name);
  await share('site', '--watch');
  await stop(old);

  peers.upgrade();
  const listed = async () => Object.fromEntries((await peers.list('ann')).map((each) => [each.name, each]));
  const serves = (name: string, size: number) =>
    waitFor(`${name} to be served`, async () => {
      const content = (await listed())[name];
      return content.state === 'seeding' && content.size === size;
    });
  const upgraded = await peers.peer('ann', ...key);
  await serves('site', 1_000);
  await serves('plain', 1_000);
  assert.match((await peers.control('ann', 'list').ended()).stdout, /not shared from .*site: \.ssh; /);
  await peers.control('ann', 'resume', '--all').ended();
  const { app, 'ann-in': inbox } = await listed();
  assert.deepEqual([app.state, inbox.state], ['paused', 'paused']);
  assert.match(app.reason, /: \.env; run `swarmkeeper share .*--include/);
  assert.match(inbox.reason, /from-.*\/letter/);

  await share('app', '--include', '.env');
  await serves('app', 2_000);
  await stop(upgraded);
  await peers.peer('ann', ...key);
  await serves('app', 2_000);
  assert.equal((await listed())['ann-in'].state, 'paused');
  await share('ann-in');
  await serves('ann-in', 1_000);
});
