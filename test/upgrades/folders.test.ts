import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { SwarmkeeperProcess, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { writeOddFolder } from '../peer/odd-folder.ts';
import { listed, Stage } from '../peer/stage.ts';
import { programOf, releaseOf } from './releases.ts';

test('a peer of 0.2.0 downloads the files of a folder with links, holes and empty folders, and seeds them', async (t) => {
  const program = await programOf(releaseOf('0.2.0'));
  await using tracker = await startSwarmkeeper();
  const stage = await Stage.open(t, tracker);
  writeOddFolder(stage.path('lesson'));
  const { process: share, shared } = await stage.share(stage.path('lesson'));
  const args = ['get', 'lesson', ...stage.args, '--data', stage.path('old-data'), '-o', stage.path('old')];
  await using old = new SwarmkeeperProcess(args, { program });
  await old.until('it has the folder', () => old.jsonLines.some(({ event }) => event === 'done'));
  await stage.assertSame('lesson', 'old/lesson');

  share.kill('SIGINT');
  await share.ended();
  await listed(tracker, shared);
  await stage.get(shared[0].sha1, 'new', '--data', stage.path('new-data'));
  await stage.assertSame('lesson', 'new/lesson');
  assert.ok(!existsSync(stage.path('new/lesson/empty')), 'only the old peer was there');
});
