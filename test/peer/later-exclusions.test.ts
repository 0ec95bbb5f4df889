import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { connectPeer } from '../../src/index.ts';
import { PeerDaemon } from '../browser/peer-daemon.ts';
import { Stage } from './stage.ts';

test('an exclusion in a terminal pauses the earlier offers of that file, and no others', async (t) => {
  const stage = await Stage.open(t);
  for (const name of ['exam/task', 'exam/solutions/one']) await stage.write(name, 100);
  await writeFile(stage.path('room.key'), randomBytes(32).toString('hex'));
  const key = ['--key-file', stage.path('room.key')];
  await PeerDaemon.start(stage, 'teacher', ...key);
  await using peer = await connectPeer({ data: stage.path('teacher') });
  const shared = await peer.share(stage.path('exam'));
  const sent = await peer.send(stage.path('exam'), ['127.0.0.7']);
  const states = () => Promise.all([shared, sent].map(async ({ sha1 }) => (await peer.status(sha1)).state));
  const run = async (event: string, verb: string, ...args: string[]) => {
    const command = stage.run(verb, stage.path('exam'), '--data', stage.path('teacher'), ...key, ...args);
    await command.until(event, () => command.jsonLines.some((line) => line.event === event));
    command.kill('SIGINT');
    return (await command.ended()).stderr;
  };

  await stage.write('exam/draft', 100);
  await run('sending', 'send', '--to', '127.0.0.7', '--exclude', 'draft');
  assert.deepEqual(await states(), ['seeding', 'seeding']);
  assert.match(await run('sending', 'send', '--to', '127.0.0.7', '--exclude', 'solutions'), /still offered solutions/);
  assert.deepEqual(await states(), ['seeding', 'paused']);
  await run('seeding', 'share', '--exclude', 'solutions');
  assert.deepEqual(await states(), ['paused', 'paused']);
});
